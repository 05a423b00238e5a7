using Broker.Testing;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

/// <summary>Runs on a cluster of its own, because it kills and isolates brokers.</summary>
public sealed class FailoverTests(SharedCluster own) : ClusterTest(own), IClassFixture<SharedCluster>
{
    [Theory]
    [InlineData(RebalanceProtocol.Consumer, AssignmentStrategy.Default)]
    [InlineData(RebalanceProtocol.Classic, AssignmentStrategy.CooperativeSticky)]
    public Task Each_record_is_transformed_once_while_brokers_die(
        RebalanceProtocol protocol, AssignmentStrategy assignor) =>
        RunAsync(InGroup with { Protocol = protocol, Assignor = assignor }, broker => broker.KillAsync());

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(RebalanceProtocol.Consumer)]
    [InlineData(RebalanceProtocol.Classic)]
    public Task Each_record_is_transformed_once_while_brokers_are_isolated(RebalanceProtocol protocol) =>
        RunAsync(InGroup with { Protocol = protocol }, broker => broker.IsolateAsync());

    private async Task RunAsync(ConsumerOptions options, Func<TestBroker, Task> fault)
    {
        string output = $"{Topic}-out";
        await FillAsync(3, 0);
        await Cluster.CreateTopicAsync(output, 3, Token);
        await using Worker reader = new(Client, InGroup with { GroupId = output }, output);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        List<Task> workers = [];
        int written = 0;
        foreach (TestBroker broker in Cluster.Brokers)
        {
            workers.Add(TransformAsync($"{Topic}-{broker.Id}"));
            await WriteAsync(3, Numbers(written, 100));
            await ReachAsync(written + 1);
            await Task.WhenAll(WriteAsync(3, Numbers(written + 100, 50)), fault(broker));
            await ReachAsync(written += 150);
            await Cluster.HealAsync(Token);
        }

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(workers));
        Assert.Equal(Numbers(0, written), reader.Values.Order());
        Assert.All(reader.Values.GroupBy(value => value % 3), values => Assert.Equal(values.Order(), values));

        async Task ReachAsync(int count) =>
            await await Task.WhenAny([.. workers, UntilAsync(() => reader.Values.Count >= count)]);

        async Task TransformAsync(string id)
        {
            await using var consumer =
                Client.CreateConsumer<string, int>(options with { AutoCommit = false, MaxBatchRecords = 10 });
            await using var producer = Client.CreateProducer<string, int>(new() { TransactionalId = id });
            consumer.Subscribe(Topic);
            await consumer.TransformAsync(
                producer,
                (each, token) => producer.PostAsync(new(output, "", each.Value) { Partition = each.Value % 3 }, token),
                stop.Token);
        }
    }
}
