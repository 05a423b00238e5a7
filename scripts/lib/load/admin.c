// Creating and deleting the topic that is loaded.
#include "load.h"

#include <string.h>

static rd_kafka_AdminOptions_t *timeouts(rd_kafka_t *client, rd_kafka_admin_op_t operation) {
    char error[512];
    rd_kafka_AdminOptions_t *how = rd_kafka_AdminOptions_new(client, operation);
    rd_kafka_AdminOptions_set_operation_timeout(how, 30000, error, sizeof error);
    rd_kafka_AdminOptions_set_request_timeout(how, 40000, error, sizeof error);
    return how;
}

static rd_kafka_event_t *response(const char *action, rd_kafka_queue_t *queue) {
    rd_kafka_event_t *event = rd_kafka_queue_poll(queue, 60000);
    if (!event) fail("timed out %s topic %s", action, options.topic);
    if (rd_kafka_event_error(event)) fail("%s %s: %s", action, options.topic, rd_kafka_event_error_string(event));
    return event;
}

static void check(const char *action, const rd_kafka_topic_result_t *result) {
    if (rd_kafka_topic_result_error(result))
        fail("%s %s: %s", action, options.topic, rd_kafka_topic_result_error_string(result));
}

int create(void) {
    char error[512];
    rd_kafka_t *client = new_client(RD_KAFKA_PRODUCER);
    rd_kafka_NewTopic_t *topic =
        rd_kafka_NewTopic_new(options.topic, options.partitions, options.replicas, error, sizeof error);
    if (!topic) fail("%s", error);
    for (int i = 0; i < options.config_count; i++) {
        char name[256];
        snprintf(name, sizeof name, "%s", options.configs[i]);
        char *value = strchr(name, '=');
        if (!value) fail("--config wants NAME=VALUE, not \"%s\"", options.configs[i]);
        *value++ = 0;
        rd_kafka_NewTopic_set_config(topic, name, value);
    }
    rd_kafka_queue_t *queue = rd_kafka_queue_new(client);
    rd_kafka_CreateTopics(client, &topic, 1, timeouts(client, RD_KAFKA_ADMIN_OP_CREATETOPICS), queue);
    size_t count;
    check("creating", rd_kafka_CreateTopics_result_topics(response("creating", queue), &count)[0]);
    printf("{\"mode\":\"create\",\"topic\":\"%s\",\"partitions\":%d,\"replicas\":%d}\n", options.topic,
           options.partitions, options.replicas);
    return 0;
}

int delete(void) {
    rd_kafka_t *client = new_client(RD_KAFKA_PRODUCER);
    rd_kafka_DeleteTopic_t *topic = rd_kafka_DeleteTopic_new(options.topic);
    rd_kafka_queue_t *queue = rd_kafka_queue_new(client);
    rd_kafka_DeleteTopics(client, &topic, 1, timeouts(client, RD_KAFKA_ADMIN_OP_DELETETOPICS), queue);
    size_t count;
    check("deleting", rd_kafka_DeleteTopics_result_topics(response("deleting", queue), &count)[0]);
    printf("{\"mode\":\"delete\",\"topic\":\"%s\"}\n", options.topic);
    return 0;
}
