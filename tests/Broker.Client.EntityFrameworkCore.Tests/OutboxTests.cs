using System.Buffers;
using System.Diagnostics;
using System.Text;
using Broker.Client.EntityFrameworkCore.Tables;
using Broker.Client.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.EntityFrameworkCore.Tests.Scenario;

namespace Broker.Client.EntityFrameworkCore.Tests;

[Trait("Tier", "Default")]
public sealed class OutboxTests(Servers servers)
{
    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_record_is_published_only_if_its_transaction_commits(Engine engine)
    {
        await using Scenario app = await CreateAsync(servers, engine);
        await app.StartAsync();
        foreach (string outcome in (string[])["rolled back", "committed"])
        {
            await using NotesContext db = app.Open();
            await using var transaction = await db.Database.BeginTransactionAsync(Token);
            db.Add(new Note(outcome));
            app.Outbox.Add(db, app.Topic, "k", outcome);
            await db.SaveChangesAsync(Token);
            if (outcome == "committed")
                await transaction.CommitAsync(Token);
        }

        await app.UntilPendingAsync(0);
        Assert.Equal(["committed"], await app.ValuesAsync());
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task Nulls_empty_values_headers_timestamps_and_the_trace_are_preserved(Engine engine)
    {
        await using Scenario app = await CreateAsync(servers, engine);
        await app.StartAsync();
        var time = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() - 60);
        KeyValuePair<string, byte[]?>[] headers = [new("ä", [0, 255]), new("ä", null), new("", [])];
        using Activity request = new Activity("request").Start();
        await app.SaveAsync(
            [new(app.Topic, null, null), new(app.Topic, "", "") { Headers = headers, Timestamp = time }]);

        await app.UntilPendingAsync(0);
        var read = await app.ReadAsync();
        Assert.Equal([(false, true), (true, false)], read.Select(record => (record.HasKey, record.IsTombstone)));
        Assert.Equal(time, read[1].Timestamp);
        Assert.Equal(headers, read[1].Headers.Take(3));
        Assert.Equal(request.Id, Encoding.UTF8.GetString(read[0].Headers.Single(h => h.Key == "traceparent").Value!));
    }

    [Fact]
    public async Task An_ordered_group_keeps_its_partition_and_order_whatever_the_keys()
    {
        await using Scenario app = await CreateAsync(servers, Engine.Sqlite);
        string topic = $"{app.Topic}-wide";
        await servers.Cluster.CreateTopicAsync(topic, 4, Token);
        const string First = "k"; // Hashes to partition 0.
        string?[] keys = [null, "a", "b", "c", "d", "e", null];
        await app.SaveAsync(
            keys.Select((key, i) => new ProducerRecord<string, string>(topic, key!, $"{i}").WithGroupId(First)));
        await app.SaveAsync([new ProducerRecord<string, string>(topic, "f", "7") { Partition = 0 }.WithGroupId(First)]);

        // A header that was only copied yields to the key.
        ProducerRecord<string, string> copy = new(topic, First, "8");
        await app.SaveAsync([copy with { Headers = copy.WithGroupId("u").Headers }]);
        await using NotesContext db = app.Open();
        Assert.Single(await db.Set<OutboxRecord>().Select(row => row.OrderingKey).Distinct().ToListAsync(Token));
        await app.StartAsync();

        await app.UntilPendingAsync(0);
        Assert.Equal("012345678", string.Concat(await app.ValuesAsync(topic)));
    }

    [Fact]
    public async Task An_asynchronous_serde_needs_AddAsync_and_its_failure_adds_nothing()
    {
        await using Scenario app = await CreateAsync(servers, Engine.Sqlite);
        await using ServiceProvider services = new ServiceCollection().AddBroker(servers.Cluster.BootstrapServers)
            .AddSerde(new ContextSerde()).AddOutbox<NotesContext>().Services.BuildServiceProvider();
        IOutbox outbox = services.GetRequiredService<IOutbox>();
        await using NotesContext db = app.Open();

        var error = Assert.Throws<InvalidOperationException>(() => outbox.Add(db, "t", "k", new Note("a")));
        await Assert.ThrowsAsync<SerdeUnavailableException>(
            async () => await outbox.AddAsync(db, "t", "k", new Note("down"), Token));
        await outbox.AddAsync<Note, Note>(db, new("t", new("a"), new("b")) { Headers = [new("h", null)] }, Token);

        Assert.Contains("AddAsync", error.Message, StringComparison.Ordinal);
        OutboxRecord row = Assert.Single(db.Set<OutboxRecord>().Local);
        Assert.Equal("a t True 1", Encoding.UTF8.GetString(row.Key!));
        Assert.Equal("b t False 1", Encoding.UTF8.GetString(row.Value!));
    }

    [Fact]
    public async Task Tombstones_and_empty_values_mean_the_same_as_for_a_producer()
    {
        await using Scenario app = await CreateAsync(servers, Engine.Sqlite);
        IOutbox outbox = app.Outbox;
        await using NotesContext db = app.Open();

        outbox.Add(db, new ProducerRecord<string, int>(app.Topic, "k", 0) { AsTombstone = true });
        outbox.Add(db, app.Topic, "k", ProducerRecord.Empty);
        Assert.Throws<ArgumentException>(() => outbox.Add(db, app.Topic, "k", ReadOnlyMemory<byte>.Empty));
        await db.SaveChangesAsync(Token);
        await app.StartAsync();

        await app.UntilPendingAsync(0);
        Assert.Equal([true, false], (await app.ReadAsync()).Select(record => record.IsTombstone));
    }

    [Fact]
    public void The_stored_header_format_is_stable() =>
        Assert.Equal([1, 97, 2, 7, 1, 98, 0], HeaderCodec.Encode([new("a", [7]), new("b", null)]));

    [Fact]
    public async Task A_record_that_could_never_be_published_is_refused_before_it_is_saved()
    {
        await using Scenario app = await CreateAsync(servers, Engine.Sqlite);
        await using NotesContext db = app.Open();
        await using DbContext unregistered = new(new DbContextOptions<DbContext>());

        Assert.Throws<ArgumentException>(() => app.Outbox.Add(db, "my orders", "k", "v"));
        Assert.Throws<ArgumentException>(() => app.Outbox.Add(db, app.Topic, "k", new byte[1_000_000]));
        Assert.Throws<InvalidOperationException>(() => app.Outbox.Add(db, app.Topic, "k", new Note("no serde")));
        Assert.Throws<InvalidOperationException>(() => app.Outbox.Add(unregistered, app.Topic, "k", "v"));
        Assert.False(db.ChangeTracker.HasChanges());
    }

    [Theory, InlineData(Engine.Sqlite), InlineData(Engine.Postgres)]
    public async Task A_backlog_fails_the_health_check_and_refuses_records_until_it_is_published(Engine engine)
    {
        await using Scenario app = await CreateAsync(servers, engine);
        IHost writer = await app.StartAsync(
            options => options with { Relay = false, MaxPendingRecords = 2, MaxPendingTime = TimeSpan.FromTicks(1) });
        IOutbox outbox = writer.Services.GetRequiredService<IOutbox>();
        await using NotesContext db = app.Open();

        await app.SaveAsync("k", "1");
        await UntilHealthAsync(writer, "the oldest record has waited");
        outbox.Add(db, app.Topic, "k", "2");
        await db.SaveChangesAsync(Token);
        await UntilHealthAsync(writer, "the outbox is full");
        Assert.Throws<InvalidOperationException>(() => outbox.Add(db, app.Topic, "k", "3"));

        await app.StartAsync();
        await UntilHealthAsync(writer, null);
        outbox.Add(db, app.Topic, "k", "3");
    }

    [Theory]
    [InlineData("Outbox:Relay", "true", "modelBuilder.AddOutbox()")]
    [InlineData("Outbox:PollInterval", "5", "PollInterval")]
    [InlineData("Outbox:MaxBatchRecrods", "5", "MaxBatchRecrods")]
    public async Task A_missing_table_or_a_wrong_option_fails_the_start(string key, string value, string expected)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(
            [new("Broker:BootstrapServers", servers.Cluster.BootstrapServers), new($"Broker:{key}", value)]);
        builder.Services.AddDbContext<DbContext>(options => options.UseSqlite("Data Source=:memory:"))
            .AddBroker(builder.Configuration.GetSection("Broker")).AddOutbox<DbContext>();
        using IHost host = builder.Build();

        Assert.Contains(expected, (await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync(Token))).Message);
    }

    private sealed class ContextSerde : IAsyncSerde<Note>
    {
        public async ValueTask SerializeAsync(
            Note value, IBufferWriter<byte> output, SerdeContext context, CancellationToken token)
        {
            await Task.Yield();
            if (value.Text == "down")
                throw new SerdeUnavailableException("down");
            Encoding.UTF8.GetBytes($"{value.Text} {context.Topic} {context.IsKey} {context.Headers.Count}", output);
        }

        public ValueTask<Note> DeserializeAsync(
            ReadOnlyMemory<byte> data, SerdeContext context, CancellationToken token) =>
            new(new Note(Encoding.UTF8.GetString(data.Span)));
    }
}
