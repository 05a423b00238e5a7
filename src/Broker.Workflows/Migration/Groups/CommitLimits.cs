using Broker.Client;
using Broker.Client.Administration;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration.Groups;

/// <summary>Adds to each group's errors why the target would refuse its offsets. Commits nothing.</summary>
internal static class CommitLimits
{
    private const string MetadataLimit = "offset.metadata.max.bytes";

    public static Task CheckPermissionsAsync(ClusterState target, IEnumerable<GroupMove> groups) =>
        GroupPositions.ForEachAsync(groups, group => group.TryAsync(async () =>
        {
            DescribeGroupsRequest request = new() { Groups = { group.Listing.Id }, IncludeAuthorizedOperations = true };
            try
            {
                var response = await target.Client.SendToCoordinatorAsync(group.Listing.Id, request, target.Token);
                if (ClusterState.Allows(response.Groups.Single().AuthorizedOperations, AclOperation.Read))
                    return;
            }
            catch (RequestException e) when (e.Code == ErrorCode.GroupAuthorizationFailed)
            {
                // Without Describe, the user cannot have Read either.
            }

            group.Errors.Add("the target's user needs Read on this group");
        }), target.Token);

    public static async Task CheckMetadataAsync(ClusterState target, IReadOnlyList<GroupMove> groups)
    {
        if (groups.All(group => group.Positions.All(each => each.Metadata == ""))
            || !await target.AllowsAsync(AclOperation.DescribeConfigs)
            || !int.TryParse(
                (await target.ReadAsync(ResourceKinds.Cluster)).Single().Effective(MetadataLimit), out int limit))
        {
            return;
        }

        foreach (GroupMove group in groups)
        {
            if (Array.Find(group.Positions, each => each.Metadata.Length > limit) is { } large)
            {
                group.Errors.Add($"{large.Partition}: its metadata has {large.Metadata.Length} characters, but the "
                    + $"target accepts {limit}; raise {MetadataLimit} on its brokers");
            }
        }
    }
}
