using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

/// <summary>Packets between brokers arrive, but not as they were sent.</summary>
internal abstract class Disturb : Traffic
{
    private PacketCounts _before;
    private PacketCounts _counts;

    public override string Outcome => Tell(_counts);

    public override string? Effect => AffectedOf(_counts) > 0 ? Outcome : null;

    public override bool IsBearable => true;

    public override Needs Needs => Needs.Namespaces | Needs.TapDevice;

    public override int Impairs(int victims, int brokers) => 0;

    public override async Task PrepareAsync(Rig rig)
    {
        await base.PrepareAsync(rig);
        await NetworkOf(rig).PrepareDetourAsync();
    }

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _before = NetworkOf(rig).Disturbed;
        Func<TimeSpan, IEnumerable<TimeSpan>> pass = Choose(dice, out string told);
        await NetworkOf(rig).DisturbAsync(Name, new Disturbance([.. victims.Select(node => node.Id)], pass));
        return told;
    }

    public override async Task EndAsync(Rig rig)
    {
        await NetworkOf(rig).DisturbAsync(Name, new Disturbance([], sent => [sent]));
        _counts = NetworkOf(rig).Disturbed - _before;
    }

    /// <returns>When the copies of a packet arrive that was sent at a time; asked for each packet in turn.</returns>
    protected internal abstract Func<TimeSpan, IEnumerable<TimeSpan>> Choose(Random dice, out string told);

    /// <summary>What the counted packets show of this fault.</summary>
    protected internal abstract string Tell(PacketCounts counts);

    /// <summary>How many of the counted packets this fault affected.</summary>
    protected abstract long AffectedOf(PacketCounts counts);
}
