using Broker.Server.Queues.Admin;

namespace Broker.Server.Admin;

/// <summary>The services with which other protocols administer what Kafka clients route themselves.</summary>
internal sealed record ResourceAdmins(
    TopicAdmin Topics, GroupAdmin Groups, ConfigAdmin Configs, PlacementAdmin Placement, QueueCatalog Queues,
    WaitingLetterFinder WaitingLetters);
