namespace Broker.Replication;

/// <summary>A command whose caller waits for a result.</summary>
/// <param name="Reject">Completes the caller if the replica has failed, or fails during the command.</param>
internal sealed record GroupRequest(Action<GroupOwner> Run, Action Reject);
