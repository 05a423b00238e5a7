using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>A queue deletion in progress.</summary>
/// <param name="Topic">The queue's topic. Once that is deleted, only its share group remains to be deleted.</param>
/// <param name="Process">The process of <paramref name="Broker"/> that runs the deletion.</param>
/// <param name="Index">Of the metadata entry that began it. Identifies it in write fences; 0 in the record.</param>
[MessagePackObject]
internal sealed record QueueDeletion(
    [property: Key(0)] TopicId Topic,
    [property: Key(1)] BrokerId Broker,
    [property: Key(2)] ProcessIncarnation Process,
    [property: Key(3)] long Index = 0);
