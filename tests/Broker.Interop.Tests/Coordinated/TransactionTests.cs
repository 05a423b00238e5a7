using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Confluent.Kafka;
using Xunit;

namespace Broker.Interop.Tests.Coordinated;

/// <summary>
/// Stock clients in transactions: what is aborted is seen by nobody who asks for committed records, and what is done
/// once is there once, whoever dies meanwhile.
/// </summary>
public sealed class TransactionTests(SharedCluster shared)
{
    private const string Group = "workers";
    private const int Partitions = 3;
    private const int Records = 300;
    private const int Aborted = 50;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task What_is_committed_is_read_and_what_is_aborted_is_not()
    {
        ProcessCluster cluster = shared.Running;
        foreach (string client in new[] { "python3-confluent-kafka", "kafkajs" })
        {
            string topic = "accounts-of-" + client;
            await CreateAsync(cluster, topic);
            (IReadOnlyList<string> Values, bool Commits)[] transactions = [.. Enumerable.Range(0, 12).Select(
                i => ((IReadOnlyList<string>)[$"a{i}", $"b{i}"], i % 3 != 0))];
            var writer = (ScriptClient)StockClients.Named(client, cluster.Bootstrap);
            await writer.TransactAsync(topic, "teller", transactions);

            string[] expected = [.. transactions.Where(each => each.Commits).SelectMany(each => each.Values).Order()];
            Assert.Equal(expected, ReadAll(cluster, topic, expected.Length));
        }
    }

    /// <summary>
    /// What was not sent yet is dropped with an abort: then a partition that the coordinator had put off was never
    /// added, and there would be nothing to abort.
    /// </summary>
    [Fact]
    public async Task Transactions_are_begun_and_aborted_without_a_pause_after_the_last_one()
    {
        ProcessCluster cluster = shared.Running;
        await CreateAsync(cluster, "accounts");
        using IProducer<string, string> producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = cluster.Bootstrap, TransactionalId = "teller" }).Build();
        producer.InitTransactions(Limit);
        for (int i = 0; i < Aborted; i++)
        {
            Write($"committed {i:D3}");
            producer.CommitTransaction(Limit);
            Write("aborted");

            // Now it has asked for the partition, now it has not, and now it has its answer.
            producer.Flush(TimeSpan.FromMilliseconds(i % 10));
            producer.AbortTransaction(Limit);
        }

        Assert.Equal(
            [.. Enumerable.Range(0, Aborted).Select(i => $"committed {i:D3}")],
            ReadAll(cluster, "accounts", Aborted));

        void Write(string value)
        {
            producer.BeginTransaction();
            producer.Produce("accounts", new Message<string, string> { Key = value, Value = value });
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "Full")]
    public async Task Records_are_transformed_exactly_once_while_brokers_are_killed(bool killsCoordinator)
    {
        await using ProcessCluster cluster = await ProcessCluster.StartAsync();
        await CreateAsync(cluster, "in");
        await CreateAsync(cluster, "out");
        var client = new ConfluentClient(cluster.Bootstrap);
        string[] seen;
        using (var worker = new TransferWorker(cluster.Bootstrap, Group, "in", "out"))
        {
            await ProduceAsync(client, 0, Records / 2);
            ReadAll(cluster, "out", 50);
            BrokerProcess victim = cluster.Broker(killsCoordinator
                ? await CoordinatorAsync(client)
                : (await client.DescribeAsync("out"))[0].Leader);
            await victim.KillAsync();
            await ProduceAsync(client, Records / 2, Records);
            seen = ReadAll(cluster, "out", Records);
            victim.Start();
            await cluster.WaitUntilReadyAsync();
            TestContext.Current.SendDiagnosticMessage($"{worker.Aborted} transactions were done again");
        }

        Assert.Equal([.. Enumerable.Range(0, Records).Select(i => $"{i}!").Order()], seen);
        Assert.Equal(seen, ReadAll(cluster, "out", Records));
    }

    private static Task CreateAsync(ProcessCluster cluster, string topic) =>
        new ConfluentClient(cluster.Bootstrap).CreateTopicAsync(topic, Partitions, 3, new Dictionary<string, string>());

    private static Task ProduceAsync(ConfluentClient client, int first, int behind) => client.ProduceAsync(
        "in",
        [.. Enumerable.Range(first, behind - first)
            .Select(i => new ClientRecord(i % Partitions, $"{i}", $"{i}", 1_700_000_000_000, ""))],
        new ProduceSettings(-1, "none", true));

    private static string[] ReadAll(ProcessCluster cluster, string topic, int count) =>
        new ConfluentClient(cluster.Bootstrap).ReadCommitted(topic, Partitions, count);

    private static async Task<int> CoordinatorAsync(ConfluentClient client)
    {
        int partition = Coordinators.PartitionOf(StockClients.TransferIdOf(Group));
        return (await client.DescribeAsync(Coordinators.OfTransactions))[partition].Leader;
    }
}
