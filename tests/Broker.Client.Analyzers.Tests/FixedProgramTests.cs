using Broker.Testing;
using Xunit;

namespace Broker.Client.Analyzers.Tests;

/// <summary>Runs programs against a broker, before and after their fix.</summary>
[Trait("Tier", "Default")]
public sealed class FixedProgramTests
{
    private const int Records = 10, Failing = 6;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("await foreach (var chunk in c.ReadAsync(token).Chunk(5)) await Save(chunk);")]
    [InlineData("await foreach (var chunk in c.ReadAsync().Take(10).Chunk(5)) await Save(chunk);")]
    [InlineData("var page = await c.ReadAsync().Take(10).ToListAsync(); await Save(page);")]
    [InlineData("""
        List<Record> page = [];
        await foreach (var r in c.ReadAsync(token))
        {
            page.Add(r);
            if (page.Count == 5) { await Save(page); page.Clear(); }
        }
        """)]
    [InlineData("""
        var q = Channel.CreateUnbounded<Record>();
        Task reader = Task.Run(async () => { await foreach (var x in q.Reader.ReadAllAsync()) await Save(x); });
        await foreach (var r in c.ReadAsync().Take(10)) await q.Writer.WriteAsync(r);
        q.Writer.Complete();
        await reader;
        """)]
    public async Task A_failure_loses_records_only_before_the_fix(string code)
    {
        Snippet before = Snippet.Of(Snippet.Member + code), after = Assert.IsType<Snippet>(await before.FixAsync());
        Assert.Empty(await after.AnalyzeAsync());
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);

        Assert.InRange(await CommittedByAsync(before, client, "before", fails: true), Failing + 1, Records);
        Assert.InRange(await CommittedByAsync(after, client, "after", fails: true), 0, Failing);
        Assert.Equal(Records, await CommittedByAsync(after, client, "healthy", fails: false));
    }

    private static async Task<long> CommittedByAsync(Snippet program, BrokerClient client, string name, bool fails)
    {
        await client.Admin.CreateTopicAsync(name, new() { Partitions = 1 }, Token);
        await using (var producer = client.CreateProducer<string, string>())
            await Task.WhenAll(Enumerable.Range(0, Records).Select(i => producer.SendAsync(name, null, $"{i}", Token)));

        using var done = CancellationTokenSource.CreateLinkedTokenSource(Token);
        Exception? end = await Record.ExceptionAsync(() => program.RunAsync(client, name, Save, done.Token));
        Assert.True(fails ? end is IOException : end is null or OperationCanceledException, $"{end}");
        await using var observer = client.CreateConsumer<string, string>(new() { GroupId = name });
        return (await observer.CommittedAsync(new(name, 0), Token))?.Value ?? 0;

        void Save(string value)
        {
            if (fails && value == $"{Failing}")
                throw new IOException("the database is down");
            if (value == $"{Records - 1}")
                done.Cancel();
        }
    }
}
