using Broker.Server.Configuration;

namespace Broker.Tiering.Uploads;

/// <summary>
/// Makes a broker's quiet partitions take turns to upload and to sweep, so that their requests do not grow with their
/// number. Their records are safe in the backup meanwhile (docs/design/object-storage.md). One caller at a time.
/// </summary>
internal sealed class QuietPartitions(RemoteLogOptions options, bool hasBackups, TimeProvider time)
{
    private const int DefaultRate = 10;
    private const int SavedMinutes = 2;
    private const int SmallShareOfObject = 8;
    private const int UploadsPerSweep = 5;

    private double _turns = SavedMinutes * RateOf(options);
    private long _countedAt = time.GetTimestamp();
    private bool _isOn;

    /// <summary>The least time between two sweeps of a quiet partition.</summary>
    public TimeSpan SweepPause { get; private set; }

    public bool MustWait(long bytes) => _isOn && bytes < options.ObjectBytes / SmallShareOfObject;

    // An operator who has shortened the interval wants prompt uploads.
    public void Update(DiskPressure pressure) => _isOn = hasBackups && pressure == DiskPressure.None
        && options is { SmallUploadsPerMinute: not 0, UploadInterval.TotalMinutes: >= 1 };

    /// <summary>Gives the turns that are due to those who have waited longest.</summary>
    public void Grant(IReadOnlyCollection<TieredLeader> leaders)
    {
        int rate = RateOf(options);
        _turns = Math.Min(_turns + (time.GetElapsedTime(_countedAt).TotalMinutes * rate), SavedMinutes * rate);
        _countedAt = time.GetTimestamp();
        SweepPause = TimeSpan.FromMinutes(_isOn ? (double)leaders.Count * UploadsPerSweep / rate : 0);
        foreach (TieredLeader leader in
            leaders.Where(each => each.AwaitsTurn).OrderByDescending(each => each.Wait).Take((int)_turns))
        {
            leader.TakeTurn();
            _turns--;
        }
    }

    private static int RateOf(RemoteLogOptions options) =>
        options.SmallUploadsPerMinute < 0 ? DefaultRate : options.SmallUploadsPerMinute;
}
