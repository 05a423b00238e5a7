using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// Enforces the rule that the term and vote are persisted before any message depends on them (§3.8). While the current
/// <see cref="HardState"/> is not durable, outgoing messages are held here. A crash therefore cannot make a replica
/// forget a term or vote that a peer has seen.
/// </summary>
internal sealed class Outbox
{
    /// <summary>
    /// Once this many messages are held, a new one replaces those of the same kind to the same peer. This bounds memory
    /// while a disk hangs.
    /// </summary>
    private const int MaxHeld = 16;

    /// <summary>Messages that wait for <see cref="Hard"/> to become durable. All were created in its term.</summary>
    private readonly List<RaftMessage> _held = [];

    /// <summary>Messages for the next <see cref="Ready"/>.</summary>
    private readonly List<RaftMessage> _sendable = [];

    /// <summary>The latest state that the owner reported as durable.</summary>
    private HardState _durable;

    /// <summary>Whether <see cref="Hard"/> has changed since it was last put in a <see cref="Ready"/>.</summary>
    private bool _unsaved;

    public Outbox(HardState durable)
    {
        _durable = durable;
        Hard = durable;
    }

    /// <summary>
    /// The current term and vote. The term never decreases, and a vote never changes within its term.
    /// </summary>
    public HardState Hard { get; private set; }

    public bool IsDurable => Hard == _durable;

    public bool HasOutput => _unsaved || _sendable.Count > 0;

    public void Change(HardState hard)
    {
        bool revoted = Hard.VotedFor != BrokerId.None && hard.VotedFor != Hard.VotedFor;
        if (hard.Term < Hard.Term || (hard.Term == Hard.Term && revoted))
            throw new RaftInvariantException($"Term and vote cannot change from {Hard} to {hard}.");

        // Held messages belong to the old term. They are obsolete, and persisting the new term must not release them.
        if (hard.Term > Hard.Term)
            _held.Clear();

        Hard = hard;
        _unsaved = true;
    }

    public void Send(in RaftMessage message)
    {
        if (_held.Count >= MaxHeld)
            DropSuperseded(message.Kind, message.To);
        (IsDurable ? _sendable : _held).Add(message);
    }

    /// <summary>Sends without waiting for durability. Only for messages that promise nothing.</summary>
    public void SendAtOnce(in RaftMessage message) => _sendable.Add(message);

    /// <summary>Returns true if this report made the current term and vote durable.</summary>
    public bool Persisted(HardState hard)
    {
        bool was = IsDurable;
        _durable = hard;
        if (!IsDurable)
            return false;

        _sendable.AddRange(_held);
        _held.Clear();
        return !was;
    }

    public void MoveTo(Ready ready)
    {
        ready.Messages.AddRange(_sendable);
        _sendable.Clear();
        if (_unsaved)
            ready.HardState = Hard;
        _unsaved = false;
    }

    /// <summary>Frees the unused part of the buffers, which a hibernating replica would otherwise keep.</summary>
    public void TrimExcess()
    {
        _held.TrimExcess();
        _sendable.TrimExcess();
    }

    private void DropSuperseded(MessageKind kind, BrokerId to) =>
        _held.RemoveAll(held => held.Kind == kind && held.To == to);
}
