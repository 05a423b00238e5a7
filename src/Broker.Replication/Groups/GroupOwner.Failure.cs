using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

// After an unexpected exception, the replica's memory is not trusted. It ends as if its process had been killed: the
// core gets no more input, and nothing more is written, checkpointed or deleted. See docs/design/durability.md.
internal sealed partial class GroupOwner
{
    private Exception? _failure;
    private bool _isHalted;

    /// <summary>Any thread.</summary>
    public bool HasFailed => Volatile.Read(ref _failure) is not null;

    /// <summary>Whether a disk job's exception is neither an I/O error nor the result of a stop.</summary>
    public static bool IsUnexpected(Exception failure) =>
        failure is not (IOException or ObjectDisposedException or OperationCanceledException);

    /// <inheritdoc cref="Replica.CanIsolate"/>
    public bool CanIsolate(Exception failure) => _context.Failures.CanIsolate(failure);

    /// <summary>DISK. A write also uses the disk and the journal, which all logs share.</summary>
    public bool CanIsolateWrite(Exception failure) =>
        failure is not StorageException && !Log.Log.HasInterruptedJournal && CanIsolate(failure);

    /// <inheritdoc cref="Replica.Fail"/>
    public void Fail(Exception failure)
    {
        if (!CanIsolate(failure))
            _context.Failures.Fatal(failure);
        else if (Interlocked.CompareExchange(ref _failure, failure, null) is null)
            Replica.Tell(static _ => { }); // Any event halts a failed replica.
    }

    /// <summary>Any thread. Runs a step unless the replica has failed, and fails it if the step throws.</summary>
    public void Guard<T>(Action<GroupOwner, T> step, T argument)
    {
        try
        {
            if (!HasFailed)
                step(this, argument);
        }
        catch (Exception failure) when (CanIsolate(failure))
        {
            Fail(failure);
        }
    }

    /// <summary>Handles an event, or rejects it if the replica has failed.</summary>
    public void Deliver(in ReplicaEvent item)
    {
        try
        {
            if (HasFailed)
                Reject(item);
            else
                Handle(item);
        }
        catch (Exception failure) when (CanIsolate(failure))
        {
            if (HasFailed)
                _context.Log.CleanupFailed(Id, failure);
            Fail(failure);
            if (item.Item is GroupRequest)
                Reject(item);
        }
    }

    private void Reject(in ReplicaEvent item)
    {
        Halt();
        if (item.Item is GroupRequest request)
            CleanUp(request.Reject);
        else if (item.Kind != ReplicaEventKind.Command)
            Undelivered.GiveBack(item, this, _context.Memory);
    }

    private void Halt()
    {
        if (_isHalted)
            return;

        (_isHalted, _stopped) = (true, true);
        Replica.Publish(Replica.Status with
        {
            Role = RaftRole.Follower,
            Leader = BrokerId.None,
            IsLeaderReady = false,
            InSync = [],
            Abstains = true,
        });
        _context.Failures.Isolated!(Id, _failure!);
        CleanUp(WakePeers);
        CleanUp(() => Machine.StatusChanged(Replica.Status));

        // A proposal leaves its queue before its callback runs, so every attempt makes progress.
        do
            CleanUp(_proposals.Stop);
        while (_proposals.HasWaiting || !_proposals.Pending.IsEmpty);
        _reads.FailAll();
        _transfers.CompleteAll(hasSteppedDown: true);
        Log.Close();
    }

    // Hibernating peers watch only this broker's heartbeats, which continue.
    private void WakePeers()
    {
        foreach (BrokerId peer in _core.Configuration.Members.Where(member => member != _context.Self))
        {
            var resignation = new RaftMessage
            {
                Kind = MessageKind.Wake,
                From = _context.Self,
                To = peer,
                Term = Replica.Status.Term,
                Rejected = true,
            };
            Loop.Outbox.Add(Id, resignation, senderIsFull: false);
        }
    }

    private void CleanUp(Action step)
    {
        try
        {
            step();
        }
        catch (Exception failure) when (CanIsolate(failure))
        {
            _context.Log.CleanupFailed(Id, failure);
        }
    }
}
