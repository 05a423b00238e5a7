using Broker.Model;

namespace Broker.Client.Producing;

/// <summary>The id and epoch under which an idempotent producer numbers its batches.</summary>
internal sealed record ProducerIdentity(ProducerId Id, short Epoch)
{
    public static readonly ProducerIdentity None = new(ProducerId.None, -1);

    /// <summary>The cluster that issued it. Null in transactions, where the coordinator checks the id.</summary>
    public string? ClusterId { get; init; }

    /// <summary>A successor may issue the same ids again, and would drop batches as duplicates.</summary>
    public bool IsValidIn(string? cluster) => ClusterId is null || ClusterId == cluster;
}
