using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// The background loop of one write lane's journal. It runs checkpoints, and one of these loops creates the files, so
/// that write lanes wait for neither. All members: any thread.
/// </summary>
internal sealed class JournalLane : IDisposable
{
    private readonly SharedJournal _journal;
    private readonly JournalWriter _writer;
    private readonly WriteLane _lane;
    private readonly Action<Exception> _fatal;
    private readonly ILoop _loop;
    private Task _rotation = Task.CompletedTask;
    private volatile bool _startsJournal;
    private bool _hasFailed;

    public JournalLane(int number, SharedJournal journal, WriteLane lane, IScheduler scheduler, Action<Exception> fatal)
    {
        _journal = journal;
        _lane = lane;
        _fatal = fatal;
        _loop = scheduler.CreateLoop($"journal-{number}", LoopKind.Disk, Round);
        lane.Journal = _writer = journal.AddWriter(_loop.Signal);
    }

    /// <summary>Makes this loop start the journal, for all lanes.</summary>
    public void StartJournal()
    {
        _startsJournal = true;
        _loop.Signal();
    }

    /// <summary>Bounds how long segments stay unflushed and open, and retries a start that failed.</summary>
    public void CheckpointSoon()
    {
        if (_startsJournal && !_journal.IsStarted)
            _loop.Signal();
        if (_writer.HasRecords && _rotation.IsCompleted)
            _rotation = _lane.RunAsync(_writer.Rotate);
    }

    public void Dispose() => _loop.Dispose();

    private void Round()
    {
        if (_hasFailed)
            return;

        try
        {
            if (_startsJournal)
                _journal.Start();
            _writer.Maintain();
        }
        catch (Exception failure)
        {
            _hasFailed = true;
            _fatal(failure);
        }
    }
}
