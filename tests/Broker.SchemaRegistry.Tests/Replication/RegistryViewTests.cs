using Broker.Model;
using Broker.SchemaRegistry.State;
using Broker.SchemaRegistry.Tests.Support;
using Broker.Server.Routing;
using Broker.Server.Routing.Schemas;
using static Broker.SchemaRegistry.Tests.Support.RegistryBench;
using static Broker.SchemaRegistry.Tests.Support.Samples;

namespace Broker.SchemaRegistry.Tests.Replication;

public sealed class RegistryViewTests
{
    [Fact]
    public async Task A_broker_that_missed_a_compacted_tombstone_loads_the_log_again()
    {
        using var writer = new RegistryBench();
        await writer.RegisterAsync("gone", Record("Gone"));
        await writer.RegisterAsync("kept", Record("Kept"));
        var lagging = new LaggingLog(writer.Log);
        using var reader = new RegistryBench(writer.Log, view: lagging);
        Assert.Equal(2, (await reader.Service.ListSubjectsAsync(Caller)).Length);

        var resume = new TaskCompletionSource();
        lagging.Resumed = resume.Task;
        await writer.PurgeAsync("gone");
        writer.Log.Compact();
        resume.SetResult();

        Assert.Equal("kept", Assert.Single(await reader.Service.ListSubjectsAsync(Caller, Deleted.Include)));
    }

    [Fact]
    public async Task Known_schemas_are_served_without_the_log_and_nothing_else_is_guessed()
    {
        using var broker = new RegistryBench();
        await broker.RegisterAsync("s", Record("R"));
        await broker.Service.ListSubjectsAsync(Caller);
        broker.Log.IsDown = true;

        Task<SchemaInfo> unknown = broker.Service.GetSchemaAsync(Caller, 2);
        Task<int> repeated = broker.RegisterAsync("s", Record("R"));
        Assert.Equal(1, (await broker.Service.GetSchemaAsync(Caller, 1)).Id);
        Assert.Equal(1, await repeated);
        await RefusedAsync(RegistryException.TimedOut, () => broker.View.SyncAsync(TimeSpan.Zero));

        Assert.False(unknown.IsCompleted);
        broker.Log.IsDown = false;
        await RefusedAsync(RegistryException.SchemaNotFound, () => unknown);
    }

    [Fact]
    public async Task An_import_mode_without_writes_is_reported()
    {
        var clock = new ManualClock();
        using var broker = new RegistryBench(time: clock);
        foreach (RegistryMode mode in (RegistryMode[])[RegistryMode.Import, RegistryMode.ReadWrite])
        {
            clock.Minutes += 60;
            await broker.Service.SetModeAsync(Caller, null, mode, force: false);
            await broker.View.SyncAsync(TimeSpan.FromMinutes(2));
            Assert.False(broker.View.HasIdleImport);
            clock.Minutes += 6;
            Assert.Equal(mode == RegistryMode.Import, broker.View.HasIdleImport);
        }
    }

    [Fact]
    public async Task The_broker_that_makes_the_first_registration_follows_the_log_without_another_request()
    {
        using var broker = new RegistryBench();
        int id = await broker.RegisterAsync("s", Record("R"));
        broker.Log.IsDown = true;

        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!broker.View.State.Schemas.ContainsKey(id))
            await Task.Delay(5, timeout.Token);

        Assert.Equal("s", Assert.Single(broker.View.State.Versions).Subject);
    }

    /// <summary>Holds back one broker's reads, and then repeats them.</summary>
    private sealed class LaggingLog(ISchemaLog log) : ISchemaLog
    {
        public Task Resumed { get; set; } = Task.CompletedTask;

        public ClusterId Cluster => log.Cluster;

        public int Recoveries => log.Recoveries;

        public Task<(long End, RouteError? Error)> FindEndAsync() => log.FindEndAsync();

        public async Task<(FetchResult Page, long Next)> ReadAsync(long offset, CancellationToken stop)
        {
            await log.ReadAsync(offset, stop);
            await Resumed;
            return await log.ReadAsync(offset, stop);
        }

        public Task<RouteError?> AppendAsync(long expectedEnd, IReadOnlyList<(byte[] Key, byte[]? Value)> records) =>
            log.AppendAsync(expectedEnd, records);
    }

    private sealed class ManualClock : TimeProvider
    {
        public int Minutes { get; set; }

        public override long GetTimestamp() => Minutes * 60 * TimestampFrequency;
    }
}
