using Xunit;

namespace Broker.Interop.Tests.Manual;

/// <summary>Topics, groups, schemas, setup files and protections, on <c>broker dev</c>.</summary>
public sealed class CommandPageTests : Procedure
{
    private const string Page = "docs/reference/cli.md";

    [Fact]
    [Runs(Page, "Command line", "Topics", "JSON lines", "Transactions")]
    [Runs("docs/operate/console.md", "Message browser")]
    public async Task Records_are_written_copied_and_aborted()
    {
        RequirePython("confluent_kafka");
        Expect(await ExampleAsync("Command line"), "(?s)alice\t10.*bob\t25|bob\t25.*alice\t10");
        string records = await SeedAsync("orders");

        await ExampleAsync("Topics");
        await ExpectAsync(
            "json '[(.partitions | length), .configs[\"max.message.bytes\"]]' topic describe orders",
            "[6,\"2000000\"]");
        await ExpectAsync("dump orders", records);

        Save("open.py", """
            import signal
            from confluent_kafka import Producer
            producer = Producer(
                {"bootstrap.servers": "127.0.0.1", "transactional.id": "payments-1", "transaction.timeout.ms": 900000})
            producer.init_transactions()
            producer.begin_transaction()
            producer.produce("orders", "aborted", partition=0)
            producer.flush()
            print("open", flush=True)
            signal.pause()
            """);
        await RunAsync("background open python3 open.py; await 'grep -x open $LOGS/open.log'");
        Expect(await ExampleAsync("Transactions"), "payments-1 .*Ongoing");
        // A committed read passes the transaction only once it has ended.
        await RunAsync("echo later | k -P -t orders -p 0; await 'values orders | grep -a later'");
        records = await RunAsync("dump orders");
        Assert.DoesNotContain("aborted", records);

        await ExampleAsync("JSON lines");
        await ExpectAsync("dump copy", records);

        // The console exports the records of the HTTP API.
        await RunAsync("""
            curl -fsS 127.0.0.1:9292/api/v1/topics/copy/records | jq -c '.records[]' >orders.jsonl
            broker topic delete orders; broker topic create orders --partitions 6
            """);
        await ExampleAsync("Message browser");
        await ExpectAsync("dump orders", records);
    }

    [Fact]
    [Runs(Page, "Consumer groups", "Load tests")]
    [Runs("docs/operate/console.md", "Groups")]
    public async Task Groups_are_inspected_and_deleted_and_load_is_measured()
    {
        await RunAsync("""
            dev
            for topic in orders old-orders; do
                broker topic create $topic --partitions 1
                seq 15 | k -P -t $topic
                broker consume $topic --group billing --from earliest --count 1
            done
            """);

        Expect(await ExampleAsync("Groups"), "old-orders");
        await ExpectAsync("json '[.partitions[].committed]' group describe billing", "[1,1]");
        Expect(await RunAsync("broker export"), "billing", @"consumer\.session\.timeout\.ms: ""?50");

        Expect(await ExampleAsync("Consumer groups"), "\\A2\n3\n4\n5\n6\n7\n8\n9\n10\n11\n", @"^orders +0 +11 +15 +4");
        await ExpectAsync("broker group list | grep -c billing || true", "0");

        await ExampleAsync("Load tests", "30s", "1s");
        await ExpectAsync("json '[.partitions[] | select(.logEnd > 0)] | length' topic describe load", "12");
    }

    [Fact]
    [Runs("docs/develop/schemas.md", "Schema registry and validation")]
    [Runs("docs/reference/schema-formats.md", "Schema formats")]
    [Runs("docs/develop/http-api.md", "Schemas")]
    [Runs(Page, "Checking in CI", "Records with schemas")]
    public async Task Schemas_are_registered_checked_and_enforced()
    {
        await RunAsync("dev; mkdir schemas");
        await ExampleAsync("Schema registry and validation");
        await RunAsync("echo plain | refused k -P -t orders");

        await RunAsync("""
            API=http://127.0.0.1:9292/api/v1
            broker topic create payments --partitions 1
            curl -fsS 127.0.0.1:8081/subjects/orders-value/versions/1 | jq '{schema}' |
                curl -fsS 127.0.0.1:8081/subjects/payments-value/versions --json @-
            """);
        await ExampleAsync("Schemas");
        await ExpectAsync("k -C -t payments -eq -D '' | od -An -tx1", " 00 00 00 00 01 02");

        Save("schemas/orders-value.avsc", Order("""{"name": "currency", "type": "string"}"""));
        Save("schemas/refunds-value.proto", """syntax = "proto3"; message Refund { int64 id = 1; }""");
        await ExampleAsync("Checking in CI", 3);

        Save("order.avsc", Order("""{"name": "total", "type": "double", "default": 0}"""));
        Expect(await ExampleAsync("Schema formats"), ": compatible");

        await RunAsync("broker schema register orders-value order.avsc");
        Expect(await ExampleAsync("Records with schemas"), """^\{"id": ?1, ?"total": ?9\.5\}$""");
        await ExpectAsync("k -C -t orders -eq -D '' | od -An -tx1", " 00 00 00 00 02 02 00 00 00 00 00 00 23 40");
    }

    [Fact]
    [Runs(Page, "Schemas")]
    public async Task A_schema_is_registered_and_configured()
    {
        await ServeAsync("localhost", "schema.registry.bind=127.0.0.1:8081");
        Save("order.avsc", Order("""{"name": "total", "type": "double"}"""));

        Expect(await ExampleAsync("Schemas"), "\"total\"");

        Expect(await RunAsync("curl -fsS 127.0.0.1:8081/config/orders-value"), "FULL_TRANSITIVE");
    }

    [Fact]
    [Runs("docs/operate/setup-files.md", "Setup files")]
    [Runs("docs/operate/protection.md", "Protecting data", "Trim a protected topic", "Dry runs")]
    public async Task Plans_and_dry_runs_discard_nothing()
    {
        await RunAsync("dev; broker topic create orders.old; broker topic create billing.invoices");
        string old = await SeedAsync("orders.old");
        Save("cluster.yaml", CodeBlock.Under("docs/operate/setup-files.md", "Setup files", "yaml")[0]);

        Expect(await ExampleAsync("Setup files"), @"^\+ topic 'orders.placed'", "^- topic 'orders.old'");
        await ExpectAsync("dump orders.old", old);
        await ExpectAsync("json .policies.ttlMs queue describe orders.emails", "3600000");

        string placed = await SeedAsync("orders.placed");
        Expect(
            await ExampleAsync("Protecting data", "broker topic delete", "refused broker topic delete"),
            @"^billing\.invoices +exact", "DISCARDS DATA", "^refused: 'orders.placed' is protected");
        Expect(await RunAsync("refused broker topic delete billing.invoices"), "protect");
        await RunAsync("broker topic delete orders.old");

        await RunAsync("broker protection add orders.placed");
        Expect(await ExampleAsync("Trim a protected topic"), "now starts at offset 0");
        await RunAsync("broker protection remove orders.placed");

        Expect(await ExampleAsync("Dry runs"), @"retention\.ms");
        await ExpectAsync("json '.configs[\"retention.ms\"]' topic describe orders.placed", "2592000000");
        await ExpectAsync("dump orders.placed", placed);
    }

    private static string Order(string field) =>
        $$"""{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}, {{field}}]}""";
}
