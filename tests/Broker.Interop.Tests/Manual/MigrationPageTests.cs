using Xunit;

namespace Broker.Interop.Tests.Manual;

/// <summary>The source is another cluster of this broker, and a pipe of two commands replaces MirrorMaker.</summary>
public sealed class MigrationPageTests : Procedure
{
    private const string Page = "docs/migrate/migration.md";

    private const string Mirror = """
        broker consume orders -b kafka1:9092 --from earliest -e --format json | broker produce orders --input json
        """;

    [Fact]
    [Runs("docs/migrate/mirrormaker.md", "Migrating with MirrorMaker", "Migrating with MirrorMaker#2")]
    public async Task A_mirror_moves_records_groups_and_schemas()
    {
        string records = await StartClustersAsync();

        await ExampleAsync("Migrating with MirrorMaker", "connect-mirror-maker.sh", $"{Mirror}; test -s");
        await ExampleAsync("Migrating with MirrorMaker#2");

        await ExpectCopyAsync(records);
    }

    [Fact]
    [Runs(Page, "Migrating from Kafka", "Migrating from Kafka#2", "Move declared queues")]
    public async Task Records_offsets_schemas_and_messages_move()
    {
        string records = await StartClustersAsync();

        await ExampleAsync("Migrating from Kafka", "broker migrate copy", "background copy broker migrate copy");
        await RunAsync("await 'grep -q \"in 0 of 1 partition\" $LOGS/copy.log'");
        Expect(await ExampleAsync("Migrating from Kafka#2"), "Moved 1 group, and opened 1 topic");

        await ExpectCopyAsync(records);
        await ExpectAsync("k -C -t orders -eq -f '%o '", await RunAsync("k -b kafka1:9092 -C -t orders -eq -f '%o '"));

        await RunAsync("""
            broker vhost create shop -b old1:9092
            broker queue declare mail --vhost shop -b old1:9092
            broker exchange publish amq.default --vhost shop --key mail --body hello -b old1:9092
            broker export -b old1:9092 --prefix shop. | broker apply - --yes
            BROKER_FROM_PASSWORD=secret
            """);
        Expect(await ExampleAsync("Move declared queues"), "BACKLOG", "mail");
        await ExpectAsync("json .backlog queue describe mail --vhost shop -b old1:9092", "0");
        await ExpectAsync("broker queue consume mail --vhost shop --until-empty", "hello");
    }

    [Fact]
    [Runs("docs/operate/second-site.md", "A running standby")]
    public async Task A_running_standby_follows_the_first_site()
    {
        string records = await StartClustersAsync();

        // "The last two are expected to fail until the copy has caught up."
        await ExampleAsync("A running standby", 3);
        await RunAsync(Mirror);
        await ExampleAsync("A running standby");

        await ExpectCopyAsync(records);
    }

    [Fact]
    [Runs("docs/migrate/server-properties.md", "Using a Kafka server.properties")]
    public async Task A_broker_starts_from_Kafkas_file()
    {
        Save("server.properties", """
            process.roles=broker,controller
            node.id=1
            controller.quorum.bootstrap.servers=localhost:9093
            listeners=PLAINTEXT://:9092,CONTROLLER://:9093
            advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
            controller.listener.names=CONTROLLER
            log.dirs=/var/lib/kafka
            num.partitions=2
            """);

        await StartExampleAsync("broker", "Using a Kafka server.properties");

        await RunAsync("await 'k -L -m 1'; await 'broker topic create orders'");
        await SeedAsync("orders");
        await ExpectAsync("k -LJ -t orders | jq '.topics[0].partitions | length'; ls /var/lib", "2\nbroker");
    }

    [Fact]
    [Runs("docs/migrate/rabbitmq.md", "Coming from RabbitMQ", "Coming from RabbitMQ#2")]
    public async Task RabbitMQ_definitions_are_imported_and_an_exchange_feeds_a_topic()
    {
        await ExampleAsync("Coming from RabbitMQ");
        Save("definitions.json", """
            {"rabbit_version": "4.2.0", "queues": [{"name": "mail", "vhost": "/", "durable": true}], "bindings": [
              {"source": "amq.topic", "vhost": "/", "destination": "mail", "destination_type": "queue",
               "routing_key": "mail.#"}]}
            """);
        await RunAsync("broker topic create orders");

        await ExampleAsync("Coming from RabbitMQ#2");

        Expect(
            await PythonAsync("pika", """
                import pika
                pika.BlockingConnection(pika.URLParameters("amqp://127.0.0.1/shop")).close()
                channel = pika.BlockingConnection(pika.URLParameters("amqp://127.0.0.1")).channel()
                channel.confirm_delivery()
                channel.basic_publish("events", "order.paid", b"pizza", mandatory=True)
                channel.basic_publish("amq.topic", "mail.out", b"letter", mandatory=True)
                print(next(channel.consume("mail"))[2])
                """),
            "b'letter'");
        await ExpectAsync("k -C -t orders -eq -K=", "order.paid=pizza");
    }

    private async Task<string> StartClustersAsync()
    {
        await RunAsync("background dev broker dev");
        await ServeAsync(
            "kafka1", "schema.registry.bind=$ADDRESS:8081", "amqp.bind=$ADDRESS:5672",
            "http.api.enable=true", "http.api.rabbitmq.enable=true", "http.api.allowed.hosts=registry,site-1,old1");
        await RunAsync("""
            broker topic create orders --partitions 1 -c retention.ms=864000000
            seed orders deleted
            broker topic delete-records orders-0 --before end
            curl -fsS registry:8081/subjects/orders-value/versions --json '{"schema": "\"string\""}'
            """);
        string records = await SeedAsync("orders");
        await RunAsync("broker consume orders --group billing --from earliest --count 2; ready 127.0.0.1:9292");
        return records;
    }

    private async Task ExpectCopyAsync(string records)
    {
        await ExpectAsync("BROKER_BOOTSTRAP=127.0.0.1:9092; dump orders", records);
        await ExpectAsync("json '.configs[\"retention.ms\"]' topic describe orders", "864000000");
        await ExpectAsync("k -G billing -eq -f '%k\\n' orders", "first-c\nfirst-d");
        await ExpectAsync("curl -fsS 127.0.0.1:8081/subjects/orders-value/versions/1 | jq -r .schema", "\"string\"");
    }
}
