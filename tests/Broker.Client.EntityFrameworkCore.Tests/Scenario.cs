using System.Data.Common;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Broker.Client.EntityFrameworkCore.Tables;
using Broker.Client.Hosting;
using Broker.Model;
using Broker.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Broker.Client.EntityFrameworkCore.Tests;

public enum Engine
{
    Sqlite,
    Postgres,
}

internal sealed record Note(string Text, int Id = 0);

internal sealed class NotesContext(DbContextOptions<NotesContext> options) : DbContext(options)
{
    public DbSet<Note> Notes => Set<Note>();

    protected override void OnModelCreating(ModelBuilder model) => model.AddOutbox().AddInbox();
}

/// <summary>Lets a test delay or fail one instance's SQL commands.</summary>
internal sealed class SqlFaults : DbCommandInterceptor
{
    public Func<string, Task> BeforeWrite { get; set; } = _ => Task.CompletedTask;

    public Func<string, Task> AfterRead { get; set; } = _ => Task.CompletedTask;

    public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData data, InterceptionResult<int> result, CancellationToken token = default)
    {
        await BeforeWrite(command.CommandText).WaitAsync(token);
        return result;
    }

    public override async ValueTask<DbDataReader> ReaderExecutedAsync(
        DbCommand command, CommandExecutedEventData data, DbDataReader result, CancellationToken token = default)
    {
        await AfterRead(command.CommandText).WaitAsync(token);
        return result;
    }
}

/// <summary>A database, a topic, and instances of an application. The first instance runs no relay.</summary>
internal sealed class Scenario(TestCluster cluster, string topic, string? postgres) : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("outbox-").FullName;
    private readonly List<IHost> _hosts = [];

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public string Topic => topic;

    public IHost Writer => _hosts[0];

    public IOutbox Outbox => Writer.Services.GetRequiredService<IOutbox>();

    public IInbox Inbox => Writer.Services.GetRequiredService<IInbox>();

    public BrokerClient Client => Writer.Services.GetRequiredService<BrokerClient>();

    public static async Task<Scenario> CreateAsync(
        Servers servers, Engine engine, TestCluster? cluster = null, string? topic = null)
    {
        string name = topic ?? $"t{Guid.NewGuid():N}";
        cluster ??= servers.Cluster;
        Scenario scenario = new(cluster, name, engine == Engine.Postgres ? servers.PostgresDatabase(name) : null);
        await cluster.CreateTopicAsync(name, 1, Token);
        await using NotesContext db = scenario.Open();
        await db.Database.EnsureCreatedAsync(Token);
        await scenario.StartAsync(options => options with { Relay = false });
        return scenario;
    }

    public static async Task UntilAsync(Func<Task<bool>> holds, [CallerArgumentExpression("holds")] string what = "")
    {
        for (var watch = Stopwatch.StartNew(); !await holds(); await Task.Delay(20, Token))
            Assert.True(watch.Elapsed < TimeSpan.FromSeconds(90), $"timed out: {what}");
    }

    /// <summary>Waits for a failed health check that contains the text, or with null for a passing one.</summary>
    public static Task UntilHealthAsync(IHost host, string? text) => UntilAsync(
        async () =>
        {
            HealthReport report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Token);
            return text is null
                ? report.Status == HealthStatus.Healthy
                : report.Status == HealthStatus.Unhealthy && report.Entries["broker"].Description!.Contains(text);
        },
        $"health: {text}");

    public NotesContext Open()
    {
        DbContextOptionsBuilder<NotesContext> options = new();
        Configure(options);
        return new(options.Options);
    }

    public async Task<IHost> StartAsync(
        Func<OutboxOptions, OutboxOptions>? configure = null, SqlFaults? faults = null, ClientOptions? client = null)
    {
        OutboxOptions quick = new()
        {
            PollInterval = TimeSpan.FromMilliseconds(30),
            LeaseDuration = TimeSpan.FromMilliseconds(500),
        };
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddDbContext<NotesContext>(options => Configure(options).AddInterceptors(faults ?? new()))
            .AddBroker(client ?? cluster.ClientOptions)
            .AddOutbox<NotesContext>(_ => configure?.Invoke(quick) ?? quick)
            .AddInbox<NotesContext>();
        builder.Services.AddHealthChecks().AddBroker();
        _hosts.Add(builder.Build());
        await _hosts[^1].StartAsync(Token);
        return _hosts[^1];
    }

    public Task SaveAsync(string key, params IEnumerable<string> values) =>
        SaveAsync(values.Select(value => new ProducerRecord<string, string>(topic, key, value)));

    public async Task SaveAsync(IEnumerable<ProducerRecord<string, string>> records)
    {
        await using NotesContext db = Open();
        foreach (var record in records)
            Outbox.Add(db, record);
        await db.SaveChangesAsync(Token);
    }

    public async Task UntilPendingAsync(int count)
    {
        await using NotesContext db = Open();
        await UntilAsync(async () => await db.Set<OutboxRecord>().Select(_ => 1).Take(count + 1).CountAsync() == count);
    }

    /// <summary>All committed records of a topic, once its transactions have ended.</summary>
    public async Task<List<ConsumedRecord<string, string>>> ReadAsync(string? other = null)
    {
        TopicPartition partition = new(other ?? topic, 0);
        await using var all = Client.CreateConsumer<string, string>(new() { Isolation = Isolation.ReadUncommitted });
        Dictionary<TopicPartition, Offset> ends = [];
        ends[partition] = await all.ResolveAsync(partition, StartPosition.Latest, Token);
        await using var consumer = Client.CreateConsumer<string, string>();
        await consumer.AssignAsync([partition], Token);
        return await consumer.ReadUntilAsync(ends, Token).ToListAsync(Token);
    }

    public async Task<List<string>> ValuesAsync(string? other = null) =>
        (await ReadAsync(other)).ConvertAll(record => record.Value!);

    public async ValueTask DisposeAsync()
    {
        foreach (IHost host in _hosts)
        {
            await host.StopAsync();
            await ((IAsyncDisposable)host).DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    public DbContextOptionsBuilder Configure(DbContextOptionsBuilder options) => postgres is null
        ? options.UseSqlite($"Data Source={Path.Combine(_folder, "notes.db")}")
        : options.UseNpgsql(postgres);
}
