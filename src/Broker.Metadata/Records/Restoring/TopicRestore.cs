using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>Where the leaders of a new topic take its records from.</summary>
/// <param name="Point">The number of the backup point.</param>
/// <param name="Source">The topic's id in that point.</param>
/// <param name="WithGroups">Whether all groups get their positions back, and not only a queue's own.</param>
/// <param name="AcceptsLoss">Whether missing and corrupt objects are left out.</param>
[MessagePackObject]
internal sealed record TopicRestore(
    [property: Key(0)] long Point, [property: Key(1)] TopicId Source, [property: Key(2)] bool WithGroups,
    [property: Key(3)] bool AcceptsLoss = false);
