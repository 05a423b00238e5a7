namespace Broker.Client.Groups;

/// <summary>The topology and tasks of a Kafka Streams application that uses the streams protocol (KIP-1071).</summary>
/// <param name="State"><c>Empty</c>, <c>NotReady</c>, <c>Assigning</c>, <c>Reconciling</c> or <c>Stable</c>.</param>
/// <param name="Problem">Why the application cannot run, such as a missing topic. Kafka does not report it.</param>
internal sealed record StreamsGroupDescription(
    string Id,
    string State,
    int Epoch,
    int AssignmentEpoch,
    int TopologyEpoch,
    string? Problem,
    IReadOnlyList<StreamsSubtopology> Subtopologies,
    IReadOnlyList<StreamsGroupMember> Members);
