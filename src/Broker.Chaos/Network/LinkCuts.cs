using System.Collections.Immutable;

namespace Broker.Chaos.Network;

/// <summary>
/// What several faults want to have cut at the same time: a link is back when none of them wants it cut.
/// </summary>
internal sealed class LinkCuts(INetwork network)
{
    private readonly SemaphoreSlim _gate = new(1);
    private readonly Dictionary<string, ImmutableArray<Link>> _wanted = [];

    public async Task SetAsync(string fault, ImmutableArray<Link> links)
    {
        await _gate.WaitAsync();
        try
        {
            _wanted[fault] = links;
            await network.CutAsync([.. _wanted.Values.SelectMany(wanted => wanted).Distinct()]);
        }
        finally
        {
            _gate.Release();
        }
    }
}
