using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>
/// Looks for an order of a register's operations in which each takes effect at one moment between its invocation and
/// its completion, and every read tells the last value written: the search of Wing and Gong (1993), just in time as
/// Lowe has it (Testing for linearizability, 2017). Operations are ordered only when one of them ends, and what was
/// reached is kept in a set, so that no state is searched twice.
/// </summary>
internal sealed class RegisterSearch
{
    private const int Slots = 64;
    private const int StateLimit = 200_000;

    private readonly Pending?[] _pending = new Pending?[Slots];
    private HashSet<State> _reachable = [new State(Value: null, Done: 0)];

    /// <summary>Takes an operation that began. A write may have no end; false where too many have none.</summary>
    /// <param name="value">What is written, or what the read is going to tell.</param>
    public bool Begin(Operation invocation, long? value)
    {
        int slot = Array.IndexOf(_pending, null);
        if (slot >= 0)
        {
            _pending[slot] = new Pending(invocation.Index, invocation.Function == Functions.Write, value);
        }

        return slot >= 0;
    }

    /// <summary>
    /// An operation has ended, so it has taken effect: true if that was possible, null if there is too much to search.
    /// </summary>
    public bool? End(Operation invocation)
    {
        int slot = Array.FindIndex(_pending, pending => pending?.Index == invocation.Index);
        ulong ended = 1UL << slot;
        HashSet<State> left = [];
        HashSet<State> seen = [.. _reachable];
        Stack<State> next = new(_reachable);
        while (next.TryPop(out State state))
        {
            if ((state.Done & ended) != 0)
            {
                left.Add(state with { Done = state.Done & ~ended });
                continue;
            }

            foreach (State after in After(state))
            {
                if (seen.Add(after))
                {
                    next.Push(after);
                }
            }

            if (seen.Count > StateLimit)
            {
                return null;
            }
        }

        _pending[slot] = null;
        _reachable = left;
        return left.Count > 0;
    }

    private List<State> After(State state)
    {
        List<State> writes = [];
        for (int slot = 0; slot < Slots; slot++)
        {
            ulong bit = 1UL << slot;
            if (_pending[slot] is not { } pending || (state.Done & bit) != 0)
            {
                continue;
            }

            if (pending.IsWrite)
            {
                writes.Add(new State(pending.Value, state.Done | bit));
            }
            else if (pending.Value == state.Value)
            {
                // A read changes nothing: where it can take effect it may as well do so at once.
                return [state with { Done = state.Done | bit }];
            }
        }

        return writes;
    }

    /// <summary>The register's value, and which of the pending operations have taken effect.</summary>
    private readonly record struct State(long? Value, ulong Done);

    private sealed record Pending(long Index, bool IsWrite, long? Value);
}
