using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Queues.Routing;

/// <summary>
/// Lets a few of a group's waiting receives poll a topic's leaders, while the others wait here in order of arrival. A
/// new record thus wakes a few receives per broker, however many workers are idle. Thread-safe.
/// </summary>
internal sealed class ReceiveLines(TimeProvider time)
{
    public const int Width = 16;

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<Key, Line> _lines = [];
    private uint _rotations;

    /// <summary>Scrambled, so that workers polling in turn do not each keep the same first partition.</summary>
    public uint NextRotation() => unchecked(Interlocked.Increment(ref _rotations) * 2_654_435_761) >> 8;

    /// <summary>Returns the turn, which ends when it is disposed; or null if the wait ended first.</summary>
    public async Task<IDisposable?> EnterAsync(Key key, TimeSpan wait, CancellationToken stop)
    {
        Line? line;
        bool isFree;
        lock (_gate)
        {
            if (!_lines.TryGetValue(key, out line))
                _lines[key] = line = new Line(this, key);
            isFree = ++line.Receives <= Width;
        }

        using var timeout = isFree ? null : new CancellationTokenSource(wait < MaxWait ? wait : MaxWait, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout?.Token ?? default);
        try
        {
            await line.Turns.EnterAsync(either.Token);
            return line;
        }
        catch (OperationCanceledException)
        {
            line.Exit();
            return null;
        }
    }

    /// <param name="Priority">Each has its own line, or outranked consumers could fill it.</param>
    public readonly record struct Key(string Group, TopicId Topic, int Priority = 0);

    private sealed class Line(ReceiveLines owner, Key key) : IDisposable
    {
        public Turns Turns { get; } = new(Width);

        /// <summary>The number of receives that are polling or waiting.</summary>
        public int Receives { get; set; }

        public void Dispose()
        {
            Turns.Leave();
            Exit();
        }

        public void Exit()
        {
            lock (owner._gate)
            {
                if (--Receives == 0)
                    owner._lines.Remove(key);
            }
        }
    }
}
