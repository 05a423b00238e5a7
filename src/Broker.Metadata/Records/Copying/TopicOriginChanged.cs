using Broker.Model;
using MessagePack;

namespace Broker.Metadata;

/// <summary>A run of a copy has claimed the topic, or the topic has opened to writers.</summary>
[MessagePackObject]
internal sealed record TopicOriginChanged([property: Key(0)] TopicId Topic, [property: Key(1)] TopicOrigin Origin)
    : MetadataRecord
{
    [IgnoreMember]
    public override int RequiredLevel => FeatureLevel.TopicOrigins;
}
