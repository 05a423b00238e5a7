using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Services;

/// <summary>A topic as a caller identifies it: by name, or by id if the name is null.</summary>
internal readonly record struct TopicRef(string? Name, TopicId Id)
{
    public ErrorCode UnknownCode => Name is null ? ErrorCode.UnknownTopicId : ErrorCode.UnknownTopicOrPartition;

    public static implicit operator TopicRef(string name) => new(name, TopicId.Empty);

    public static TopicRef Of(string? name, TopicId id, bool byId) => byId ? new(null, id) : new(name, TopicId.Empty);

    public TopicImage? In(ClusterImage image) => Name is null ? image.FindTopic(Id) : image.FindTopic(Name);
}
