package calls

// StreamWindow is how many bytes of a call's progressive results may be on their way from one router to another.
const StreamWindow = 1 << 20
