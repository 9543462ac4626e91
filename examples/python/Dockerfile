# docker build -t greeter-python:dev -f examples/python/Dockerfile .
FROM python:3.14-slim
COPY clients/python /src/wamp-service
RUN pip install --no-cache-dir "/src/wamp-service[orjson]"
WORKDIR /app
COPY examples/python/*.py ./
USER 65532
