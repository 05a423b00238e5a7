using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The background loop of the shared journal. It creates the files and runs checkpoints, so that write lanes wait for
/// neither. All members: any thread.
/// </summary>
internal sealed class JournalLane : IDisposable
{
    private readonly SharedJournal _journal;
    private readonly WriteLane[] _lanes;
    private readonly Task?[] _rotations;
    private readonly Action<Exception> _fatal;
    private readonly ILoop _loop;
    private volatile bool _isEnabled;
    private bool _hasFailed;

    public JournalLane(SharedJournal journal, WriteLane[] lanes, IScheduler scheduler, LaneServices services)
    {
        _journal = journal;
        _lanes = lanes;
        _rotations = new Task?[lanes.Length];
        _fatal = services.Fatal;
        _loop = scheduler.CreateLoop("journal", LoopKind.Disk, Round);
        foreach (WriteLane lane in lanes)
            lane.Journal = journal.AddWriter(_loop.Signal);
        services.Metrics.ObserveJournal(journal.Writers);
    }

    public void Enable()
    {
        if (_isEnabled)
            return;

        _isEnabled = true;
        _loop.Signal();
    }

    /// <summary>Bounds how long segments stay unflushed and open, and retries a start that failed.</summary>
    public void CheckpointSoon()
    {
        if (_isEnabled && !_journal.IsStarted)
            _loop.Signal();
        for (int i = 0; i < _lanes.Length; i++)
        {
            if (_lanes[i].Journal is { HasRecords: true } writer && _rotations[i] is not { IsCompleted: false })
                _rotations[i] = _lanes[i].RunAsync(writer.Rotate);
        }
    }

    public void Dispose() => _loop.Dispose();

    private void Round()
    {
        try
        {
            if (!_hasFailed)
                _journal.Maintain();
        }
        catch (Exception failure)
        {
            _hasFailed = true;
            _fatal(failure);
        }
    }
}
