# docker build -t greeter-javascript:dev -f examples/javascript/Dockerfile .
FROM node:26-slim
COPY clients/javascript /src/wamp-service
WORKDIR /app
RUN npm install --ignore-scripts "./$(npm pack --silent /src/wamp-service)"
COPY examples/javascript/*.js ./
USER 65532
