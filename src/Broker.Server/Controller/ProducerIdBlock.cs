using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller.Copies;
using Broker.Server.Controller.Messages;

namespace Broker.Server.Controller;

/// <summary>Hands out producer ids from this broker's block, and fetches the next block when it is used up.</summary>
internal sealed class ProducerIdBlock(
    ControllerRoute route, MetadataWatch watch, Func<AllocateProducerIds> request, TimeSpan patience)
{
    private readonly Turns _turn = new(1);
    private ProducerIdRange _block;

    /// <summary>Provides the block if no metadata leader does.</summary>
    public ProducerIdReserve? Reserve { get; init; }

    /// <summary>Returns null if a new block is needed and none is available.</summary>
    public async ValueTask<ProducerId?> NextAsync(CancellationToken cancellation)
    {
        using var turn = await _turn.EnterAsync(cancellation);
        if (ProducerIdEra.IsShared(watch.Image, _block.First))
            _block = default;
        if (_block.Count == 0
            && await route.AskAsync(request(), patience, cancellation) is { Status: ControllerStatus.Done } reply)
        {
            _block = new(reply.FirstProducerId, reply.ProducerIds);
        }

        if (_block.Count == 0 && Reserve is not null)
            _block = await Reserve.TakeBlockAsync(cancellation);
        if (_block.Count == 0)
            return null;

        var id = new ProducerId(_block.First);
        _block = new(_block.First + 1, _block.Count - 1);
        return id;
    }
}
