using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class Reorder : Disturb
{
    private const double Share = 0.2;
    private const int MostLaterMs = 20;

    public override string Name => "reorder";

    public override string Description => "every fifth packet between brokers is reordered";

    protected internal override Func<TimeSpan, IEnumerable<TimeSpan>> Choose(Random dice, out string told)
    {
        told = "";
        return sent => dice.NextDouble() < Share
            ? [sent + TimeSpan.FromMilliseconds(dice.NextDouble() * MostLaterMs)]
            : [sent];
    }

    protected override long AffectedOf(PacketCounts counts) => counts.Overtaken;

    protected internal override string Tell(PacketCounts counts) =>
        $"{counts.Overtaken} of {counts.Sent} packets were reordered";
}
