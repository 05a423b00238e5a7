namespace Broker.Client.Groups;

/// <summary>A stream thread, with the tasks that it has now and those that it will have after a rebalance.</summary>
/// <param name="ProcessId">The same for all threads of one instance of the application.</param>
/// <param name="Endpoint">The instance's <c>application.server</c>, or null.</param>
internal sealed record StreamsGroupMember(
    string Id,
    string ClientId,
    string Host,
    int Epoch,
    string ProcessId,
    string? Endpoint,
    IReadOnlyList<StreamsTask> ActiveTasks,
    IReadOnlyList<StreamsTask> StandbyTasks,
    IReadOnlyList<StreamsTask> TargetActiveTasks,
    IReadOnlyList<StreamsTask> TargetStandbyTasks);
