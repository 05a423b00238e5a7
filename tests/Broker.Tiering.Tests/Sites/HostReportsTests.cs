using Broker.Model;
using Broker.Server.Configuration;
using Broker.Tiering.Sites;
using Broker.Tiering.Stores;
using Broker.Tiering.Tests.Restoring;

namespace Broker.Tiering.Tests.Sites;

/// <summary>How a reader tells running hosts from stopped ones. Its pauses take no real time.</summary>
public sealed class HostReportsTests : IDisposable
{
    private readonly HastyClock _reader = new(TimeSpan.FromDays(3));
    private readonly ScriptedClock _storeTime = new();
    private readonly MemoryBucket _bucket;
    private readonly MemoryStore _store;

    public HostReportsTests() => _store = new(_bucket = new(_storeTime));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(-3600)]
    [InlineData(30 * 86_400)]
    public async Task Only_a_host_that_writes_is_running_however_the_stores_clock_moves(int secondsPerWrite)
    {
        _storeTime.Step = TimeSpan.FromSeconds(secondsPerWrite);
        await WriteAsync(1);
        await WriteAsync(2);
        _reader.Pausing = () => WriteAsync(2);

        List<HostReport> hosts = await new HostReports(_store, _reader).WatchAsync((_, _) => true, Token);

        Assert.Equal([false, true], hosts.Select(each => each.IsCurrent));
        Assert.Equal(["sites/hosts/b/1", "sites/hosts/b/2"], _bucket.Keys);
    }

    [Fact]
    public async Task A_watch_ends_with_the_first_change_of_the_last_host()
    {
        await WriteAsync(1);
        await WriteAsync(2);
        int pauses = 0;
        _reader.Pausing = () => ++pauses == 3 ? WriteAsync(2) : WriteAsync(1);

        List<HostReport> hosts = await new HostReports(_store, _reader).WatchAsync((_, _) => true, Token);

        Assert.Equal([true, true], hosts.Select(each => each.IsCurrent));
        Assert.Equal(3, pauses);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task A_new_time_in_the_store_counts_only_for_a_report_without_a_nonce(bool isOld, bool expected)
    {
        _storeTime.Step = TimeSpan.FromSeconds(-1);
        byte[] same = (Report(1) with { Nonce = isOld ? null : 7 }).Encode();
        _reader.Pausing = () => _store.PutAsync("sites/hosts/b/1", same, Token);
        await _reader.Pausing();

        List<HostReport> hosts = await new HostReports(_store, _reader).WatchAsync((_, _) => true, Token);

        Assert.Equal(expected, Assert.Single(hosts).IsCurrent);
    }

    [Fact]
    public void A_report_only_appends_to_what_release_1_4_reads()
    {
        HostReport report = Report(1) with { Problem = "a problem", Reason = RefusalReason.NeedsRescue };
        (byte[] old, byte[] stamped) = (report.Encode(), (report with { Nonce = 7 }).Encode());

        // The checksum is in the first eight bytes.
        Assert.Equal(old[8..], stamped[8..old.Length]);
        Assert.Equal(RefusalReason.NeedsRescue, HostReport.Decode(stamped, "the report")!.Reason);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_leader_that_was_running_a_moment_ago_must_report_again(bool runs)
    {
        var reports = new HostReports(_store, _reader);
        _reader.Pausing = () => WriteAsync(1, HostRole.Leader);
        await _reader.Pausing();
        Assert.True(Assert.Single(await reports.WatchAsync((_, _) => true, Token)).IsCurrent);
        if (!runs)
            _reader.Pausing = () => Task.CompletedTask;

        Assert.Equal(runs, await reports.IsReportingAsync("b", Token));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_unreadable_leader_runs_if_its_report_is_replaced(bool runs)
    {
        _storeTime.Step = TimeSpan.FromSeconds(1);
        await WriteAsync(1, HostRole.Leader);
        _reader.Pausing = () => runs ? WriteAsync(1, HostRole.Leader) : Task.CompletedTask;
        using var lagging = new LaggingRegionStore(_store, _ => true);

        Assert.Equal(runs, await new HostReports(lagging, _reader).IsReportingAsync("b", Token));
    }

    [Fact]
    public async Task A_report_is_deleted_after_a_week_of_silence()
    {
        var reports = new HostReports(_store, _reader);
        await WriteAsync(1);
        await WriteAsync(2);
        await reports.ReadSiteAsync("b", Token);
        await Task.Delay(TimeSpan.FromDays(8), _reader, Token);
        await WriteAsync(2);

        await reports.ReadSiteAsync("b", Token);

        Assert.Equal(["sites/hosts/b/2"], _bucket.Keys);
    }

    public void Dispose() => _store.Dispose();

    private static HostReport Report(int broker, HostRole role = HostRole.Standby)
    {
        BrokerOptions options = BrokerOptionsLoader.Load(
            "the test", "{}", [],
            [
                "--broker.id=1", "--data.dir=/unused", "--site.name=b", "--remote.storage.url=file:///unused-store",
                "--metadata.voters=1@127.0.0.1:2", "--peer.bind=127.0.0.1:2", "--listeners.client.bind=127.0.0.1:3",
            ]);
        return HostReport.Of(options, role) with { Broker = new(broker), Profile = HostProfile.Of(options) };
    }

    private Task WriteAsync(int broker, HostRole role = HostRole.Standby) =>
        new HostReports(_store, TimeProvider.System).WriteAsync(Report(broker, role), Token);

    /// <summary>Moves by a step at each reading.</summary>
    private sealed class ScriptedClock : TimeProvider
    {
        private DateTimeOffset _now = DateTimeOffset.UnixEpoch.AddYears(50);

        public TimeSpan Step { get; set; }

        public override DateTimeOffset GetUtcNow() => _now += Step;
    }
}
