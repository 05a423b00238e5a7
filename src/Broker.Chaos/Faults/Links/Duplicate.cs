using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class Duplicate : Disturb
{
    private const double Share = 0.2;
    private const int MostLaterMs = 20;

    public override string Name => "duplicate";

    public override string Description => "every fifth packet between brokers arrives twice";

    protected internal override Func<TimeSpan, IEnumerable<TimeSpan>> Choose(Random dice, out string told)
    {
        told = "";
        return sent => dice.NextDouble() < Share
            ? [sent, sent + TimeSpan.FromMilliseconds(dice.NextDouble() * MostLaterMs)]
            : [sent];
    }

    protected override long AffectedOf(PacketCounts counts) => counts.Copies;

    protected internal override string Tell(PacketCounts counts) =>
        $"{counts.Copies} of {counts.Sent} packets were duplicated";
}
