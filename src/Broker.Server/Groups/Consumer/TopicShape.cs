using Broker.Model;

namespace Broker.Server.Groups.Consumer;

/// <summary>The properties of a topic that affect assignment.</summary>
internal readonly record struct TopicShape(TopicId Id, int Partitions);
