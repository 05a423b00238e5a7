using Broker.Server.Queues.Messaging;
using Broker.Storage;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>
/// Limits the batches that a connection has in flight. Each target gets its own encoded copy, so a wide fan-out would
/// otherwise multiply a message's memory. Batches enter in order of arrival. Not thread-safe.
/// </summary>
internal sealed class CopyGate(MemoryBudget budget)
{
    private const int MaxBytes = 32 << 20;

    /// <summary>Even with a full budget, a small batch for an unavailable queue does not hold up the others.</summary>
    private const int GuaranteedBytes = 64 << 10;

    private readonly Lease _memory = new(budget);
    private readonly Queue<(long Bytes, TaskCompletionSource Turn)> _waiting = [];

    private bool IsOpen => _memory.Bytes < (_memory.IsBudgetFull ? GuaranteedBytes : MaxBytes);

    public Task EnterAsync(long bytes)
    {
        if (_waiting.Count == 0 && IsOpen)
        {
            _memory.Add(bytes);
            return Task.CompletedTask;
        }

        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting.Enqueue((bytes, turn));
        return turn.Task;
    }

    public void Leave(long bytes)
    {
        _memory.Add(-bytes);
        while (IsOpen && _waiting.TryDequeue(out var next))
        {
            _memory.Add(next.Bytes);
            next.Turn.SetResult();
        }
    }
}
