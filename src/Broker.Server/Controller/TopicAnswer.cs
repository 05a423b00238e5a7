using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Controller;

/// <summary>
/// The result of a topic request. On success, the id, partition count and replication factor are the topic's.
/// </summary>
internal sealed record TopicAnswer(
    ControllerFault Fault, Refusal? Refusal, string Name, TopicId Id, int Partitions, int ReplicationFactor);
