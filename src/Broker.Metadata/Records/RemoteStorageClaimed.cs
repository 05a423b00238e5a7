using System.Collections.Immutable;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>The cluster's next claim to its remote storage prefix. It counts once it is in the store too.</summary>
/// <param name="Sequence">One more than that of the record which it replaces.</param>
/// <param name="Generation">The number of the claim object.</param>
/// <param name="Token">Random and not zero, so that copies of a cluster make different claims.</param>
/// <param name="PreviousToken">That of the claim object before it; zero after a transfer, or if there is none.</param>
/// <param name="Processes">The broker processes that may start to write.</param>
[MessagePackObject]
internal sealed record RemoteStorageClaimed(
    [property: Key(0)] long Sequence,
    [property: Key(1)] long Generation,
    [property: Key(2)] long Token,
    [property: Key(3)] long PreviousToken,
    [property: Key(4)] ImmutableArray<ProcessIncarnation> Processes) : MetadataRecord;
