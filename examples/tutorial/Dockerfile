FROM python:3.14-slim
COPY clients/python /src/wamp-service
RUN pip install --no-cache-dir "/src/wamp-service[orjson]"
WORKDIR /app
COPY examples/tutorial/*.py ./
USER 65532
