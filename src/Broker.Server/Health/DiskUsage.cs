using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Health;

/// <summary>
/// Samples the free space of the data directory's volumes on a thread of its own, so that health checks and metrics
/// never wait for a disk. Thread-safe.
/// </summary>
internal sealed class DiskUsage : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private const double WarningThreshold = 0.85;

    private readonly IFileSystem _files;
    private readonly IReadOnlyList<string> _volumes;
    private readonly IReadOnlyList<string> _logVolumes;
    private readonly DiskReserve _reserve;
    private readonly ILoop _loop;
    private readonly ITimer _timer;
    private volatile Reading _last;

    /// <param name="volumes">One directory on each file system.</param>
    /// <param name="logVolumes">One directory on each file system that holds logs.</param>
    /// <param name="reserve">The reserve of a volume without logs, which no write lane maintains.</param>
    public DiskUsage(
        IFileSystem files, IReadOnlyList<string> volumes, IReadOnlyList<string> logVolumes, DiskReserve reserve,
        IScheduler scheduler, TimeProvider time)
    {
        (_files, _volumes, _logVolumes, _reserve) = (files, volumes, logVolumes, reserve);
        _last = Measure();
        _loop = scheduler.CreateLoop("disk-usage", LoopKind.Disk, Sample);
        _timer = time.CreateTimer(_ => _loop.Signal(), null, Interval, Interval);
    }

    public VolumeSpace Fullest => _last.Fullest;

    /// <summary>The volume that limits new records.</summary>
    public VolumeSpace Logs => _last.Logs;

    public long LogCapacity => Logs.TotalBytes;

    public void Register(HealthConditions health) => health.AddOwn("disk_usage_high", Severity.Note, () =>
        Fullest is { Used: > WarningThreshold } volume
            ? $"the disk of {volume.Directory} is {(int)Math.Round(100 * volume.Used)}% full. "
                + "Lower retention, grow the disk or reassign partitions"
            : null);

    public void Dispose()
    {
        _timer.Dispose();
        _loop.Dispose();
    }

    private Reading Measure() => new(
        Measure(_volumes).MaxBy(volume => volume.Used)!,
        Measure(_logVolumes).MinBy(volume => volume.FreeBytes)!);

    private IEnumerable<VolumeSpace> Measure(IReadOnlyList<string> volumes) => volumes
        .Where((volume, index) => index == 0 || _files.DirectoryExists(volume))
        .Select(volume => new VolumeSpace(volume, _files.AvailableBytes(volume), _files.TotalBytes(volume)));

    private void Sample()
    {
        try
        {
            _last = Measure();
            _reserve.Look();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            // The last sample stays. The logs report a failing disk.
        }
    }

    private sealed record Reading(VolumeSpace Fullest, VolumeSpace Logs);
}

internal sealed record VolumeSpace(string Directory, long FreeBytes, long TotalBytes)
{
    public double Used => TotalBytes > 0 ? (double)(TotalBytes - FreeBytes) / TotalBytes : 0;
}
