# docker build -t greeter-javascript:dev examples/javascript
FROM node:22-slim
WORKDIR /app
COPY package.json .
RUN npm install --omit=dev --ignore-scripts
COPY *.js ./
USER 65532
