using Broker.Chaos.Harness;
using Xunit;

namespace Broker.Chaos.Tests.Commands;

/// <summary><c>broker chaos</c> moves between two sites, with the <c>broker site</c> commands.</summary>
[Trait("Tier", "Full")]
public sealed class SiteCommandTests
{
    /// <summary>At least once. An idempotent producer would have to be replaced after a failover.</summary>
    private const string Relay = """
        import contextlib, os
        from confluent_kafka import Consumer, KafkaException, Producer
        brokers = {"bootstrap.servers": os.environ["BROKER_BOOTSTRAP"], "reconnect.backoff.max.ms": 1000}
        group = {"group.id": "relay", "enable.auto.commit": False, "auto.offset.reset": "earliest"}
        producer, consumer = Producer(brokers), Consumer(brokers | group | {"session.timeout.ms": 6000})
        consumer.subscribe(["orders"])
        while True:
            unsent = orders = [each for each in consumer.consume(200, 0.3) if not each.error()]
            while unsent:
                failed = []
                for order in unsent:
                    producer.produce("invoices", order.value(), order.key(),
                                     on_delivery=lambda error, _, order=order: error and failed.append(order))
                producer.flush()
                unsent = failed
            if orders:
                with contextlib.suppress(KafkaException):
                    consumer.commit(asynchronous=False)
        """;

    [Theory]
    [InlineData("txn --secure")]
    [InlineData("share-txn")]
    public async Task Switches_lose_nothing(string workload)
    {
        using ChaosProcess chaos = new($"run --rate 20 --time 50s --faults site-switch --workload {workload}");

        await chaos.ExpectAsync(0);

        Assert.Contains("site b was ready", $"{chaos.Verdict["injections"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_site_loss_loses_only_what_is_rescued()
    {
        using ChaosProcess chaos = new("run --rate 20 --time 50s --faults site-loss --workload txn");

        await chaos.ExpectAsync(0);

        Assert.Contains("lost-with-site", chaos.Printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_continues_after_a_switch_and_a_site_loss()
    {
        string sample =
            Path.Combine(Tree.Root, "docs", "samples", "Invoicing", "bin", "Release", "net10.0", "Invoicing");
        using ChaosProcess chaos = new(
            "exec --input orders --output invoices --id json:id --faults site-switch,site-loss", null, sample);

        await chaos.ExpectAsync(0);

        Assert.Contains("record-lost-with-site", $"{chaos.Verdict}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_program_on_librdkafka_returns_to_the_first_site_and_faults_follow_it()
    {
        Requires.Success("python3-confluent-kafka", "/usr/bin/python3", "-c", "import confluent_kafka");
        using ChaosProcess chaos = new(
            "exec --input orders --output invoices --rate 30 --allow duplicates,reordering",
            """
            steps:
              - fault: site-switch
              - { fault: kill, target: 2 }
              - { fault: restart, target: leader }
              - fault: site-loss
            """,
            "/usr/bin/python3",
            "-c",
            Relay);

        await chaos.ExpectAsync(0);

        Assert.Matches(@"(?s)broker 5 \(by id\).*broker [456] \(leads ", $"{chaos.Verdict["injections"]}");
    }
}
