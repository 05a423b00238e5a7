using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>
/// The writes in flight from one share-partition to the targets of its dead-letter exchange. They run concurrently, so
/// a target that does not respond delays only its own letters. Not thread-safe.
/// </summary>
/// <param name="changed">Fires when a write ends.</param>
internal sealed class LetterWrites(ILetterRouter router, LetterLanes lanes, Pulse changed)
{
    /// <summary>The pump does not wait longer for a write.</summary>
    public const int SlowMs = 200;

    private const int MaxRecentBytes = 2 << 20;

    /// <summary>Once slow writes hold this much, only small ones start.</summary>
    private const int MaxBytes = 8 << 20;
    private const int SmallWriteBytes = 64 << 10;
    private const int MinBytesPerWrite = 4 << 10;

    private readonly List<Write> _running = [];
    private long _bytes;

    public bool HasEnded => _running.Exists(write => write.HasEnded);

    /// <summary>Whether the next write should wait. That ends within <see cref="SlowMs"/>.</summary>
    public bool IsBusy(long now) => _bytes >= MaxRecentBytes
        && _running.Where(write => now - write.Started < SlowMs).Sum(write => write.Bytes) >= MaxRecentBytes;

    /// <summary>Starts a write if the first letters are next for the target. The task never fails.</summary>
    public Task? TryStart(TopicId target, IEnumerable<RoutedLetter> letters, long now)
    {
        int count = lanes.BeginWrite(target, letters.Select(each => each.Offset), now);
        long free = _bytes < MaxBytes ? long.MaxValue : SmallWriteBytes;
        RoutedLetter[] next = [.. letters.Take(count).TakeWhile(each => (free -= each.Bytes) >= 0)];
        if (next is [])
        {
            if (count > 0)
                lanes.CancelWrite(target, now + SlowMs);
            return null;
        }

        Write write = new(target, next, Math.Max(MinBytesPerWrite, next.Sum(each => (long)each.Bytes)), now);
        _running.Add(write);
        _bytes += write.Bytes;
        return RunAsync(write);
    }

    /// <summary>Applies the writes that have ended. Returns the letters that all of their targets now have.</summary>
    public OffsetSet Collect(long now)
    {
        OffsetSet done = new();
        foreach (Write write in _running.FindAll(each => each.HasEnded))
        {
            _running.Remove(write);
            _bytes -= write.Bytes;
            foreach (long offset in lanes.EndWrite(
                write.Target, write.Letters.Select(each => each.Offset).Zip(write.Refusals!), now))
            {
                done.Add(offset, offset + 1);
            }

            foreach (RoutedLetter letter in write.Letters.Where(each => done.Contains(each.Offset)))
                router.CountWritten(letter);
        }

        return done;
    }

    private async Task RunAsync(Write write)
    {
        try
        {
            write.Refusals = await router.WriteAsync(write.Target, write.Letters);
        }
        catch (Exception failure)
        {
            write.Refusals = [.. Enumerable.Repeat(new LetterRefusal(failure.Message, false), write.Letters.Length)];
        }

        changed.Fire();
    }

    private sealed record Write(TopicId Target, RoutedLetter[] Letters, long Bytes, long Started)
    {
        public bool HasEnded => Refusals is not null;

        public LetterRefusal?[]? Refusals
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }
    }
}
