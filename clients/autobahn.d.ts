// Autobahn has no types, and @types/autobahn lacks the Session's constructor and its log-in helpers.
declare module 'autobahn';
declare module 'autobahn/lib/session.js';
