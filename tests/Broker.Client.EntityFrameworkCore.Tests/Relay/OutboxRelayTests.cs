using System.Diagnostics;
using Broker.Client.EntityFrameworkCore.Relay;
using Broker.Client.EntityFrameworkCore.Tables;
using Broker.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.EntityFrameworkCore.Tests.Scenario;

namespace Broker.Client.EntityFrameworkCore.Tests.Relay;

[Trait("Tier", "Default")]
public sealed class OutboxRelayTests(Servers servers, ITestOutputHelper output)
{
    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task Each_key_stays_in_order_while_instances_come_and_go(Engine engine)
    {
        await using Scenario app = await CreateAsync(servers, engine);
        Queue<IHost> instances = new([await StartAsync(), await StartAsync()]);
        string[] keys = ["a", "b", "c"];
        foreach (string[] values in Numbers(120).Chunk(30))
        {
            await app.UntilPendingAsync(0);
            instances.Enqueue(await StartAsync());
            await Task.WhenAll(keys.Select(key => app.SaveAsync(key, values)));
            await instances.Dequeue().StopAsync(Token);
        }

        await app.UntilPendingAsync(0);
        var read = (await app.ReadAsync()).DistinctBy(RecordIds.Of).ToLookup(each => each.Key, each => each.Value);
        Assert.All(keys, key => Assert.Equal(Numbers(120), read[key]));

        Task<IHost> StartAsync() => app.StartAsync(options => options with { MaxBatchRecords = 17 });
    }

    [Fact]
    public async Task A_row_that_commits_after_a_higher_id_is_not_skipped()
    {
        await using Scenario app = await CreateAsync(servers, Engine.Postgres);
        await app.StartAsync();
        await using NotesContext slow = app.Open();
        await using var transaction = await slow.Database.BeginTransactionAsync(Token);
        app.Outbox.Add(slow, app.Topic, "a", "slow");
        await slow.SaveChangesAsync(Token);
        await app.SaveAsync("b", "fast");
        await app.UntilPendingAsync(0);

        await transaction.CommitAsync(Token);
        await app.UntilPendingAsync(0);
        Assert.Equal(["fast", "slow"], await app.ValuesAsync());
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_paused_relay_cannot_publish_an_old_value_after_a_new_one(Engine engine)
    {
        await using Scenario app = await CreateAsync(servers, engine);
        await app.SaveAsync("k", "old");
        TaskCompletionSource paused = new(TaskCreationOptions.RunContinuationsAsynchronously), resumed = new();
        IHost stale = await app.StartAsync(faults: new()
        {
            AfterRead = sql => sql.Contains("Headers") && paused.TrySetResult() ? resumed.Task : Task.CompletedTask,
            BeforeWrite = _ => paused.Task.IsCompleted ? resumed.Task : Task.CompletedTask,
        });
        await paused.Task.WaitAsync(Token);

        await app.StartAsync();
        await app.SaveAsync("k", "new");
        await app.UntilPendingAsync(0);
        await UntilHealthAsync(stale, "the table was last read");
        resumed.SetResult();
        await stale.StopAsync(Token);

        Assert.Equal(["old", "new"], await app.ValuesAsync());
    }

    [Fact]
    public async Task A_row_that_was_published_but_not_deleted_is_repeated_with_the_same_id()
    {
        await using Scenario app = await CreateAsync(servers, Engine.Sqlite);
        await app.SaveAsync("k", "v");
        int attempts = 0;
        IHost failing = await app.StartAsync(faults: new()
        {
            BeforeWrite = sql =>
                sql.Contains("DELETE") ? throw new IOException($"disk full {++attempts}") : Task.CompletedTask,
        });
        await UntilHealthAsync(failing, "publishing failed: disk full");
        await UntilAsync(() => Task.FromResult(attempts > 1));
        Assert.Equal(["v"], await app.ValuesAsync());

        await app.StartAsync();
        await app.UntilPendingAsync(0);
        Assert.Equal(["v", "v"], await app.ValuesAsync());
        Assert.Single((await app.ReadAsync()).DistinctBy(RecordIds.Of));
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_rejected_record_holds_back_only_its_key(Engine engine)
    {
        await using Scenario app = await CreateAsync(servers, engine);
        KeyValuePair<string, byte[]?>[] invalid = [new("broker-delay-ms", [.. "soon"u8])];
        await app.SaveAsync("a", "a1");
        await app.SaveAsync([new(app.Topic, "a", "a2") { Headers = invalid }, new(app.Topic, "a", "a3")]);
        await app.SaveAsync("b", "b1", "b2");

        IHost relay = await app.StartAsync();
        await app.UntilPendingAsync(2);
        await UntilHealthAsync(relay, "row 2 of broker_outbox");
        await UntilHealthAsync(relay, "delete the row");
        Assert.Equal(["a1", "b1", "b2"], await app.ValuesAsync());

        await using NotesContext db = app.Open();
        await db.Set<OutboxRecord>().Where(row => row.Id == 2).ExecuteDeleteAsync(Token);
        await app.UntilPendingAsync(0);
        await UntilHealthAsync(relay, null);
        Assert.Equal(["a1", "b1", "b2", "a3"], await app.ValuesAsync());
    }

    [Fact]
    public async Task A_missing_topic_holds_back_only_its_own_records()
    {
        await using Scenario app = await CreateAsync(servers, Engine.Sqlite);
        string missing = $"{app.Topic}-missing";
        await app.SaveAsync([new(app.Topic, "k", "1"), new(missing, "k", "2"), new(missing, "k", "3")]);
        await app.SaveAsync("k", "4");

        IHost relay = await app.StartAsync();
        await app.UntilPendingAsync(2);
        await UntilHealthAsync(relay, missing);
        Assert.Equal(["1", "4"], await app.ValuesAsync());

        await servers.Cluster.CreateTopicAsync(missing, 1, Token);
        await app.UntilPendingAsync(0);
        Assert.Equal(["2", "3"], await app.ValuesAsync(missing));
    }

    [Fact]
    public async Task Records_that_are_saved_during_a_broker_outage_are_published_after_it()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using Scenario app = await CreateAsync(servers, Engine.Sqlite, cluster);
        await app.StartAsync();
        await app.SaveAsync("k", "before");
        await app.UntilPendingAsync(0);

        await cluster[1].KillAsync();
        await app.SaveAsync("k", "during");
        await cluster.HealAsync(Token);
        await app.UntilPendingAsync(0);
        Assert.Equal(["before", "during"], await app.ValuesAsync());
    }

    [Fact]
    public async Task With_a_full_disk_the_health_check_does_not_suggest_deleting_a_row()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await using Scenario app = await CreateAsync(servers, Engine.Sqlite, cluster);
        IHost relay = await app.StartAsync();
        await app.SaveAsync("k", "before");
        await app.UntilPendingAsync(0);

        using (cluster[1].FillDisk())
        {
            await app.SaveAsync("k", "during");
            await UntilHealthAsync(relay, "of broker_outbox cannot be published");
            string problems = string.Concat(relay.Services.GetRequiredService<OutboxState>().Problems());
            output.WriteLine(problems);
            Assert.DoesNotContain("delete the row", problems, StringComparison.Ordinal);
        }

        await app.UntilPendingAsync(0);
        Assert.Equal(["before", "during"], await app.ValuesAsync());
    }

    [Theory, InlineData(1, 1), InlineData(25_000, 2), InlineData(1_000_000, 4)]
    public async Task A_batch_is_limited_in_bytes_and_records(int maxBytes, int expected)
    {
        await using Scenario app = await CreateAsync(servers, Engine.Sqlite);
        await app.SaveAsync("k", Enumerable.Repeat(new string('x', 10_000), 5));
        Database database = new(typeof(NotesContext), app.Writer.Services.GetRequiredService<IServiceScopeFactory>());

        var batch = await new OutboxTable(database, new() { MaxBatchBytes = maxBytes }).ReadAsync(4, [], Token);
        Assert.Equal(expected, batch.Count);
    }

    /// <summary>Prints the outbox figures of docs/reference/benchmarks.md.</summary>
    [Fact, Trait("Tier", "Full")]
    public async Task Throughput_through_PostgreSQL()
    {
        const int Count = 200_000;
        await using TestCluster cluster = await TestCluster.StartAsync(3, Token);
        await using Scenario app = await CreateAsync(servers, Engine.Postgres, cluster);
        await MeasureAsync("saving", SaveAsync);
        await MeasureAsync("publishing the backlog", async () =>
        {
            await app.StartAsync(_ => new());
            await app.UntilPendingAsync(0);
        });
        await MeasureAsync("saving and publishing", async () =>
        {
            await SaveAsync();
            await app.UntilPendingAsync(0);
        });
        Assert.Equal(2 * Count, (await app.ReadAsync()).DistinctBy(RecordIds.Of).Count());

        Task SaveAsync() => Parallel.ForAsync(0, Count / 100, Token, async (n, _) =>
            await app.SaveAsync($"{n}", Enumerable.Repeat(new string('x', 200), 100)));

        async Task MeasureAsync(string name, Func<Task> step)
        {
            var watch = Stopwatch.StartNew();
            await step();
            output.WriteLine($"{name}: {Count / watch.Elapsed.TotalSeconds:N0} records/s");
        }
    }

    private static IEnumerable<string> Numbers(int count) => Enumerable.Range(0, count).Select(n => $"{n}");
}
