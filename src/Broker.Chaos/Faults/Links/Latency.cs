using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class Latency : Disturb
{
    private const int LeastMs = 5;
    private const int MostMs = 150;

    /// <summary>With the jitter, the round trip is then at most the promised 150 ms.</summary>
    private const int MostPromisedMs = 50;

    private int _delay;

    public override string Name => "latency";

    public override string Description => "packets between brokers are delayed by 5 to 150 ms, plus up to 50% jitter";

    public override int Impairs(int victims, int brokers) => _delay > MostPromisedMs ? victims : 0;

    public override Task EndAsync(Rig rig)
    {
        _delay = 0;
        return base.EndAsync(rig);
    }

    protected internal override Func<TimeSpan, IEnumerable<TimeSpan>> Choose(Random dice, out string told)
    {
        int delay = _delay = dice.Next(LeastMs, MostMs + 1);
        told = $"{delay} ms plus up to {delay / 2} ms of jitter";
        TimeSpan last = TimeSpan.Zero;
        return sent =>
        {
            // None overtakes another one: that is a fault of its own.
            TimeSpan due = sent + TimeSpan.FromMilliseconds(delay * (1 + (dice.NextDouble() / 2)));
            last = due > last ? due : last;
            return [last];
        };
    }

    protected override long AffectedOf(PacketCounts counts) => counts.Sent;

    protected internal override string Tell(PacketCounts counts)
    {
        double each = counts.Delay.TotalMilliseconds / Math.Max(1, counts.Sent);
        return $"{counts.Sent} packets were delayed, on average by {each:0} ms";
    }
}
