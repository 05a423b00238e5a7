using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Logs;

/// <summary>From one record that a reader polled to the next one that it polled from the same key.</summary>
/// <param name="From">An offset; -1 where the reader was to begin with the first record.</param>
/// <param name="Before">The operation that polled the one.</param>
/// <param name="After">The operation that polled the other; the same one where both were polled by it.</param>
internal readonly record struct Stride(int Key, long From, long To, Operation Before, Operation After)
{
    public bool IsWithinOne => Before.Index == After.Index;

    public IEnumerable<Operation> Proof => IsWithinOne
        ? [After.Around(Key, To)]
        : [Before.Around(Key, From), After.Around(Key, To)];
}
