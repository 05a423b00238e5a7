using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Persists terms and votes; all that arrived since the last flush share the next one. It has its own loop, so that an
/// election does not wait for data writes.
/// </summary>
internal sealed class VoteLane : IDisposable
{
    private readonly VoteJournal _journal;
    private readonly Action<Exception> _fatal;
    private readonly ILoop _loop;
    private readonly Lock _gate = new();
    private List<(GroupOwner Owner, HardState Hard)> _incoming = [];
    private List<(GroupOwner Owner, HardState Hard)> _taken = [];
    private List<TaskCompletionSource> _waiting = [];
    private bool _flushAnyway;
    private volatile Exception? _failure;

    public VoteLane(VoteJournal journal, IScheduler scheduler, Action<Exception> fatal)
    {
        _journal = journal;
        _fatal = fatal;
        _loop = scheduler.CreateLoop("votes", LoopKind.Disk, Round);
    }

    public VoteJournal Journal => _journal;

    /// <summary>Any thread. Notifies the owner once the state is durable.</summary>
    public void Save(GroupOwner owner, HardState hard)
    {
        _journal.RecordVote(owner.Id, hard.Term, hard.VotedFor);
        lock (_gate)
            _incoming.Add((owner, hard));
        _loop.Signal();
    }

    /// <summary>Requests a flush of the journal's other records, mainly the logs' flush marks.</summary>
    public void FlushSoon()
    {
        lock (_gate)
            _flushAnyway = true;
        _loop.Signal();
    }

    /// <summary>
    /// Completes when everything recorded earlier is durable. If the lane fails or has failed, the task fails with the
    /// same exception, so that a shutdown does not hang on it.
    /// </summary>
    public Task FlushAsync()
    {
        var flushed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_failure is { } failure)
                return Task.FromException(failure);

            _waiting.Add(flushed);
        }

        FlushSoon();
        return flushed.Task;
    }

    public void Dispose() => _loop.Dispose();

    private void Round()
    {
        if (_failure is not null)
            return;

        List<TaskCompletionSource> waiting;
        lock (_gate)
        {
            if (_incoming.Count == 0 && !_flushAnyway)
                return;

            _flushAnyway = false;
            (_incoming, _taken) = (_taken, _incoming);
            (waiting, _waiting) = (_waiting, []);
        }

        try
        {
            _journal.Flush();
        }
        catch (Exception failure)
        {
            _fatal(failure);
            Refuse(waiting, failure);
            return;
        }

        foreach (TaskCompletionSource flushed in waiting)
            flushed.SetResult();
        foreach ((GroupOwner owner, HardState hard) in _taken)
            owner.Loop.Post(ReplicaEvent.Saved(owner, hard));
        _taken.Clear();
    }

    private void Refuse(List<TaskCompletionSource> waiting, Exception failure)
    {
        lock (_gate)
        {
            _failure = failure;
            waiting.AddRange(_waiting);
            _waiting.Clear();
        }

        foreach (TaskCompletionSource flushed in waiting)
            flushed.SetException(failure);
    }
}
