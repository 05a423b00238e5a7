using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Backups;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Tests.Manifests;
using Broker.Tiering.Uploads;
using Microsoft.Extensions.Time.Testing;
using static Broker.Tiering.Tests.Manifests.Archive;

namespace Broker.Tiering.Tests.Uploads;

/// <summary>The grace period is ten minutes, and every sweep is the first of a new process.</summary>
public sealed class CleanupTests
{
    private readonly Archive _archive = new();
    private readonly FakeTimeProvider _time = new();
    private bool _hasBackups;

    private int Objects => _archive.Bucket.Keys.Count(key => key.StartsWith("topics/", StringComparison.Ordinal));

    [Fact]
    public async Task The_wait_survives_restarts_and_later_garbage_gets_its_own()
    {
        await _archive.AppendAsync(6);
        await _archive.MergeAsync([.. _archive.Manifest.Entries[4..]]);
        Expire(10);
        Assert.Equal(7, await RestartAfterAsync(0));

        await _archive.MergeAsync([.. _archive.Manifest.Entries[1..3]]);
        Expire(20);
        Assert.Equal(8, await RestartAfterAsync(9));
        Assert.Equal(5, await RestartAfterAsync(1));
        Assert.Equal(5, await RestartAfterAsync(9));
        Assert.Equal(2, await RestartAfterAsync(1));
        await _archive.AssertOnlyLiveAsync();
    }

    [Fact]
    public async Task The_wait_for_backups_survives_restarts()
    {
        _hasBackups = true;
        await _archive.AppendAsync(2);
        Expire(10);
        foreach (long oldest in (long[])[4, 5, 6, 7])
        {
            _archive.Bucket.Remove(BackupArchive.KeyOf(oldest - 1));
            _archive.Bucket.Set(BackupArchive.KeyOf(oldest), [1]);
            _archive.Bucket.Set(BackupArchive.KeyOf(oldest + 1), [1]);
            Assert.Equal(oldest < 7 ? 2 : 1, await RestartAfterAsync(60));
        }
    }

    [Fact]
    public async Task Findings_never_delete_what_the_current_manifest_lists()
    {
        await _archive.AppendAsync(3);
        RemoteManifest old = _archive.Manifest;
        Expire(20);
        await RestartAfterAsync(0);

        // Old data directories are put back, and reach the same version.
        _archive.Manifest = old;
        await _archive.AppendAsync(1);
        Assert.Equal(4, await RestartAfterAsync(10));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Corrupt_findings_and_those_of_another_cluster_start_the_wait_again(bool isCorrupt)
    {
        await _archive.AppendAsync(2);
        Expire(10);
        await RestartAfterAsync(0);
        if (isCorrupt)
            _archive.Bucket.Find(RemoteKeys.CleanupOf(Id))![20] ^= 1;
        else
            _archive.Cluster = ClusterId.New(new Random(2));

        Assert.Equal(2, await RestartAfterAsync(10));
        Assert.Equal(1, await RestartAfterAsync(10));
    }

    private void Expire(long below) => _archive.Manifest = _archive.Draft(below).Manifest;

    /// <summary>Returns how many objects are left.</summary>
    private async Task<int> RestartAfterAsync(int minutes)
    {
        _time.Advance(TimeSpan.FromMinutes(minutes));
        var grace = new GracePeriod(TimeSpan.FromMinutes(10), _time)
        {
            BackupHorizon = _hasBackups ? new BackupHorizon(new BackupArchive(_archive.Store)) : null,
        };
        var collector = new GarbageCollector(_archive.Store, new ManifestPages(_archive.Store));
        var cleanup = new Cleanup(_archive.Store, RemoteKeys.CleanupOf(Id), grace);
        cleanup.Request();
        while (cleanup.IsDue)
            await cleanup.RunAsync(_archive.Cluster, SweepAsync, Token);
        return Objects;

        async Task<Garbage?> SweepAsync(Garbage? due) =>
            (await collector.SweepAsync(Id, _archive.Manifest, due, Token)).Found;
    }
}
