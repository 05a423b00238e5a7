namespace Broker.Chaos.Network;

/// <summary>Combines the links of overlapping faults: a link is healed when none of them needs it broken.</summary>
internal sealed class LinkCuts(INetwork network)
{
    private readonly SemaphoreSlim _gate = new(1);
    private readonly Dictionary<(string Owner, LinkFault Fault), IReadOnlyCollection<Link>> _wanted = [];

    public async Task SetAsync(string owner, LinkFault fault, IReadOnlyCollection<Link> links)
    {
        await _gate.WaitAsync();
        try
        {
            _wanted[(owner, fault)] = links;
            await network.CutAsync(
                [.. _wanted.Where(each => each.Key.Fault == fault).SelectMany(each => each.Value).Distinct()], fault);
        }
        finally
        {
            _gate.Release();
        }
    }
}
