using System.Collections.Concurrent;
using Broker.Testing;
using Xunit;

namespace Broker.Client.Tests.EndToEnd;

[Trait("Tier", "Default")]
public sealed class OutageTests : IAsyncLifetime
{
    private TestCluster _cluster = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _cluster = await TestCluster.StartAsync(1, Token);
        await _cluster.CreateTopicAsync("t", 1, Token);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Admin_calls_wait_for_a_cluster_that_the_client_has_reached_before()
    {
        await using BrokerClient client = await _cluster.ConnectAsync(Token);
        await using BrokerClient unused = BrokerClient.Create(_cluster.ClientOptions);
        await _cluster[1].KillAsync();
        await Assert.ThrowsAsync<UnreachableException>(() => client.MetadataCache.RefreshAsync(Token));

        Task calls = Task.WhenAll(
            client.Admin.ListTopicsAsync(Token),
            client.Admin.CreateTopicAsync("new", new() { Partitions = 1 }, Token),
            client.Transactions.ListAsync(Token));
        await Assert.ThrowsAsync<UnreachableException>(() => unused.Admin.ListTopicsAsync(Token));
        await _cluster.HealAsync(Token);
        await calls;

        Assert.Single((await client.Admin.DescribeTopicAsync("new", Token)).Partitions);
    }

    [Fact]
    public async Task Admin_calls_fail_at_once_if_they_must_not_wait()
    {
        await using BrokerClient client = await BrokerClient.ConnectAsync(
            _cluster.ClientOptions with { WaitThroughOutage = false, OperationTimeout = TimeSpan.FromHours(1) }, Token);
        await _cluster[1].KillAsync();

        await Assert.ThrowsAsync<UnreachableException>(
            () => client.Admin.ListTopicsAsync(Token).WaitAsync(TimeSpan.FromSeconds(60), Token));
    }

    [Fact]
    public async Task A_first_send_throws_either_exception_as_configured()
    {
        using BrokerClient client = BrokerClient.Create(_cluster.ClientOptions);
        using Producer retrying = client.CreateProducer(new() { DeliveryTimeout = TimeSpan.FromMilliseconds(20) });
        using Producer failing = client.CreateProducer(new() { FailFastIfUnreachable = true });
        await _cluster[1].KillAsync();

        var error = await Assert.ThrowsAsync<RequestException>(() => retrying.SendAsync(new() { Topic = "t" }, Token));
        Assert.IsType<UnreachableException>(error.InnerException);
        await Assert.ThrowsAsync<UnreachableException>(() => failing.SendAsync(new() { Topic = "t" }, Token));
    }

    [Fact]
    public async Task Disposal_reports_posted_records_and_leaves_no_unobserved_exception()
    {
        ConcurrentQueue<Exception> unobserved = [];
        string address = _cluster.BootstrapServers;
        TaskScheduler.UnobservedTaskException += Collect;
        try
        {
            await UseAndDisposeAsync();
            GC.Collect();
            GC.WaitForPendingFinalizers();
        }
        finally
        {
            TaskScheduler.UnobservedTaskException -= Collect;
        }

        Assert.DoesNotContain(unobserved, error => error.Message.Contains(address, StringComparison.Ordinal));

        void Collect(object? sender, UnobservedTaskExceptionEventArgs e) => unobserved.Enqueue(e.Exception);
    }

    private async Task UseAndDisposeAsync()
    {
        using BrokerClient client = await _cluster.ConnectAsync(Token);
        var producer = client.CreateProducer<string, int>(new() { CloseTimeout = TimeSpan.Zero });
        await producer.SendAsync("t", "k", 1, Token);
        using (var consumer = client.CreateConsumer<string, int>(new() { GroupId = "g" }))
        {
            consumer.Subscribe("t");
            await consumer.ReadAsync(Token).FirstAsync(Token);
        }

        await _cluster[1].KillAsync();
        await producer.PostAsync("t", "k", 2, Token);
        var error = Assert.Throws<RequestException>(producer.Dispose);
        Assert.Contains("1 for topic 't'", error.Message, StringComparison.Ordinal);
    }
}
