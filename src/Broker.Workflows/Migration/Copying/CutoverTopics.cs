using Broker.Model.Acls;
using Broker.Protocol.Admin.Copying;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration.Copying;

/// <summary>What a cutover has to do with each topic of the source.</summary>
/// <param name="Closed">The selected copies that are yet to be opened.</param>
/// <param name="Opened">The selected copies that an earlier cutover has opened.</param>
/// <param name="Pending">The running copies that are not selected.</param>
internal sealed record CutoverTopics(CopyState[] Closed, CopyState[] Opened, string[] Pending, List<string> Problems)
{
    public const string NotCopied =
        "it is not being copied from this source; run 'broker migrate copy', or --exclude it";

    private static readonly AclOperation[] Needed =
        [AclOperation.Read, AclOperation.Write, AclOperation.Alter, AclOperation.Delete];

    /// <param name="cluster">The source's id.</param>
    public static CutoverTopics Plan(
        TopicSelection selection,
        string cluster,
        Dictionary<string, TopicState> sources,
        Dictionary<string, TopicState> targets,
        Dictionary<string, CopyState> copies)
    {
        string[] running =
            [.. copies.Values.Where(at => at.SourceCluster == cluster && at.CutoverEnd is null).Select(at => at.Topic)];
        List<CopyState> found = [];
        List<string> problems = [];
        foreach (string name in sources.Keys.Union(running).Where(selection.Includes).Order(StringComparer.Ordinal))
        {
            var (copy, source) = (copies.GetValueOrDefault(name), sources.GetValueOrDefault(name));
            string? problem = source is null ? Cutover.DeletedInSource
                : copy?.SourceCluster != cluster || !targets.TryGetValue(name, out TopicState? target) ? NotCopied
                : copy.SourceTopic != source.Id.Value
                    ? "it was deleted and created again in the source, and the target has the earlier topic"
                : copy.CutoverEnd is not null ? null
                : copy.Owner < 0 ? "its copy is being cancelled; finish that with 'broker migrate cancel'"
                : target.Partitions > source.Partitions
                    ? TopicClaims.TooManyPartitions(target.Partitions, source.Partitions)
                : !Needed.All(operation => ClusterState.Allows(target.Operations, operation))
                    ? "the target's user needs Read, Write, Alter and Delete on it"
                : null;
            if (problem is null)
                found.Add(copy!);
            else
                problems.Add($"topic '{name}': {problem}");
        }

        return new(
            [.. found.Where(each => each.CutoverEnd is null)],
            [.. found.Where(each => each.CutoverEnd is not null)],
            Array.FindAll(running, name => !selection.Includes(name)),
            problems);
    }
}
