using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Restoring;
using Broker.Server.Monitoring.Teams;
using Broker.Server.Services;

namespace Broker.Server.Admin.Restoring;

/// <summary>Checks a restore against teams' byte limits in advance, because a running one is never stopped.</summary>
internal static class RestoreLimits
{
    /// <returns>The teams that were checked.</returns>
    public static async Task<Team[]> CheckBytesAsync(
        IReadOnlyList<RestoredTopic> topics, ClusterImage image, TeamUsage usage, IBackupCatalog catalog,
        CancellationToken token)
    {
        Team[] teams =
            [.. topics.SelectMany(topic => image.TeamsOf(topic.Name)).Where(team => team.MaxBytes >= 0).Distinct()];
        if (teams.Length > 0)
            await usage.RefreshAsync();
        foreach (Team team in teams)
        {
            long used = usage.Describe([team])[0].Bytes;
            foreach ((TopicId id, TopicRestore running) in image.TopicRestores.OrderBy(each => each.Key.Value))
            {
                if (team.Contains(image.FindTopic(id)!.Name))
                    used += Math.Max(0, (await catalog.BytesOfAsync(running, token)).Sum() - usage.BytesOf(id));
            }

            long added = topics.Where(topic => team.Contains(topic.Name)).Sum(topic => topic.Bytes);
            if (used + added > team.MaxBytes)
            {
                throw new AdminException(
                    ErrorCode.PolicyViolation,
                    $"The restore would take team '{team.Prefix}' from {used} to {used + added} bytes, and its limit "
                    + $"is {team.MaxBytes}. Delete topics or records, or raise the limit with "
                    + $"`{Shell.Command($"broker team set {team.Prefix} --max-bytes SIZE")}`.");
            }
        }

        return teams;
    }
}
