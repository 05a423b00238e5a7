using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller.Messages;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>The controller's requests that begin and cancel a topic's copy, without the checks of a claim.</summary>
internal static class CopySteps
{
    public static ChangeTopicCopy Begin(TopicId topic) => new(topic, null, StateOf(topic));

    public static ChangeTopicCopy Cancel(TopicId topic) => new(topic, StateOf(topic), null);

    private static TopicCopyState StateOf(TopicId topic) => new("source", topic, 1, false);
}
