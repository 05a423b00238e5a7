using Broker.Client;
using Broker.Metadata;
using Broker.Workflows.Migration.Groups;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration.Copying;

/// <summary>
/// Finds, before anything is copied, what would keep the groups from moving once the clients have stopped.
/// </summary>
internal static class CutoverForecast
{
    public static async Task<List<string>> FindProblemsAsync(ClusterPair clusters)
    {
        List<string> problems =
            [.. await SourceVisibility.CheckClusterAsync(clusters), .. await CheckLevelAsync(clusters.Target)];
        try
        {
            GroupMove[] groups = await GroupPositions.SurveyAsync(clusters.Source, clusters.Selection.Includes, []);
            await CommitLimits.CheckMetadataAsync(clusters.Target, groups);
            problems.AddRange(groups.SelectMany(at => at.Errors, (at, error) => $"group '{at.Listing.Id}': {error}"));
        }
        catch (Exception e) when (e is RequestException or UnreachableException or IOException)
        {
            problems.Add($"the groups are not checked: {e.Message}");
        }

        return problems;
    }

    /// <summary>Below this level, the target cannot keep the source's leader epochs, or hold its retention.</summary>
    public static async Task<string[]> CheckLevelAsync(ClusterState target)
    {
        try
        {
            int? level = (await target.Client.Features.DescribeAsync(target.Token)).Level;
            return level < FeatureLevel.TopicOrigins
                ? ["the target's upgrade is not finalized, so clients can miss records; run 'broker cluster finalize'"]
                : [];
        }
        catch (UnreachableException e)
        {
            return [$"the target's feature level is not checked: {e.Message}"];
        }
    }
}
