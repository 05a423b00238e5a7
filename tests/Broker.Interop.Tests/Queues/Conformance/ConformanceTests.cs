using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Queues.Conformance;

/// <summary>One table of queue behaviours, run on every kind of queue through every protocol that reaches it.</summary>
public sealed class ConformanceTests(ConformanceCluster cluster) : IClassFixture<ConformanceCluster>
{
    private static readonly Dictionary<string, (Limits Limits, Func<QueueUnderTest, Task> CheckAsync)> Table = new()
    {
        ["order"] = new(new(), async queue =>
        {
            await queue.SendAsync("a b c");
            await queue.ExpectAsync("a b c");
        }),
        ["priority"] = new(new(), async queue =>
        {
            await queue.SendAsync("a1 b9 c5 d9");
            await queue.ExpectAsync("b9 d9 c5 a1");
        }),
        ["release"] = new(new(), async queue =>
        {
            IWorker worker = await HoldAsync(queue, Outcome.Release);
            await queue.ExpectAsync("a*", worker);
        }),
        ["reject"] = new(new(), async queue =>
        {
            IWorker worker = await HoldAsync(queue, Outcome.Reject);
            await queue.ExpectDeadAsync("a");
            await queue.ExpectAsync("", worker);
        }),
        ["expiry"] = new(new(TtlMs: 50), async queue =>
        {
            await queue.SendAsync("a b");
            await queue.ExpectDeadAsync("a b");
            await queue.UntilCountsAsync(ready: 0, consumers: 0);
        }),
        ["refusal"] = new(new(MaxLength: 2), async queue =>
        {
            Assert.Equal("a b", await queue.SendAsync("a b c"));
            await queue.ExpectAsync("a b");
        }),
        ["overflow"] = new(new(MaxLength: 2, DropsOldest: true), async queue =>
        {
            Assert.Equal("a b c d", await queue.SendAsync("a b c d"));
            await queue.ExpectDeadAsync("a b");
            await queue.ExpectAsync("c d");
        }),
        ["purge"] = new(new(), async queue =>
        {
            await queue.SendAsync("a b c");
            Assert.Equal(2u, await queue.PurgeBehindFirstAsync());
            await queue.ExpectAsync("a*");
        }),
        ["leave"] = new(new(), async queue =>
        {
            // An HTTP worker has no connection, so only its lock's timeout frees its job.
            IWorker worker = await HoldAsync(queue, queue.Protocol == QueueProtocol.Http ? Outcome.Release : null);
            await queue.CloseAsync(worker);
            Assert.Equal("a", (await (await queue.ConnectAsync()).ReceiveAsync()).Text.TrimEnd('*'));
        }),
        ["standby"] = new(new(IsSingle: true), async queue =>
        {
            IWorker active = await queue.ConnectAsync(), standby = await queue.ConnectAsync();
            await queue.ExpectAsync("", active);
            Task<Job> waiting = standby.ReceiveAsync();
            await queue.UntilCountsAsync(ready: 0, consumers: 2);
            await queue.SendAsync("a b");
            await queue.ExpectAsync("a b", active);
            Assert.False(waiting.IsCompleted);
            await queue.CloseAsync(active);
            await queue.SendAsync("c");
            Assert.Equal("c", (await waiting).Text);
        }),
    };

    public static TheoryData<string> Behaviours => [.. Table.Keys];

    private static IEnumerable<(QueueKind Kind, QueueProtocol Protocol)> Combinations =>
        from kind in Enum.GetValues<QueueKind>()
        from protocol in Enum.GetValues<QueueProtocol>()
        where kind != QueueKind.Transient || protocol == QueueProtocol.Rabbit
        select (kind, protocol);

    [Theory]
    [MemberData(nameof(Behaviours))]
    public Task Every_queue_behaves_alike_in_every_protocol(string behaviour) =>
        ForAllAsync(behaviour, Table[behaviour].Limits, Table[behaviour].CheckAsync);

    [Fact]
    public Task Every_view_counts_a_busy_consumer_of_any_protocol() => ForAllAsync("views", new(), async queue =>
    {
        await HoldAsync(queue, null);
        await queue.UntilCountsAsync(ready: 0, consumers: 1);
        if (queue.Kind == QueueKind.Transient)
            return;
        using var http = new HttpClient();
        string described = await http.GetStringAsync(
            $"http://{cluster.Brokers.Broker(2).Http}/api/v1/queues/{queue.Name}", IWorker.Token);
        Assert.Equal(1, (int)JsonNode.Parse(described)!["consumerCount"]!);
        if (queue.Kind != QueueKind.Classic)
            return;
        string listed = await ChildProcess.RunAsync(
            Tree.Executable, ["queue", "list", "-b", cluster.Brokers.Bootstrap], "", IWorker.Limit);
        Assert.Matches($@"{queue.Name}\s+Stable\s+1\s", listed);
    });

    /// <summary>Returns a worker that has received one job.</summary>
    private static async Task<IWorker> HoldAsync(QueueUnderTest queue, Outcome? outcome)
    {
        await queue.SendAsync("a");
        IWorker worker = await queue.ConnectAsync();
        Job job = await worker.ReceiveAsync();
        Assert.Equal("a", job.Text);
        await (outcome is null ? Task.CompletedTask : job.SettleAsync(outcome.Value));
        return worker;
    }

    private async Task ForAllAsync(string name, Limits limits, Func<QueueUnderTest, Task> check)
    {
        string?[] failures = await Task.WhenAll(Combinations.Select(async each =>
        {
            (QueueKind kind, QueueProtocol protocol) = each;
            await using QueueUnderTest queue = new(cluster, kind, protocol, $"{name}-{kind}-{protocol}");
            await queue.CreateAsync(limits);
            return await Record.ExceptionAsync(() => check(queue)) is { } failure ? $"{each}: {failure}" : null;
        }));
        Assert.True(Array.TrueForAll(failures, each => each is null), string.Join('\n', failures.OfType<string>()));
    }
}
