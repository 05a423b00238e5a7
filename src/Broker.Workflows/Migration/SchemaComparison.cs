using Broker.Model;
using Broker.Workflows.Migration.Schemas;

namespace Broker.Workflows.Migration;

/// <summary>Compares the two schema registries, as <c>broker schema import --plan</c> does.</summary>
internal static class SchemaComparison
{
    /// <param name="expectsCopy">Whether it is a problem if something has yet to be imported.</param>
    public static async Task RunAsync(ClusterPair clusters, Findings findings, bool expectsCopy)
    {
        CancellationToken token = clusters.Token;
        if (!await clusters.SourceRegistry.ExistsAsync(token))
        {
            ((await clusters.Source.TopicsAsync()).ContainsKey("_schemas") ? findings.Problems : findings.Notes)
                .Add("schemas are not compared: if the source has a registry, name it with --from-schema-registry");
            return;
        }

        RegistrySnapshot source = await RegistrySnapshot.ReadAsync(
            await clusters.SourceRegistry.GetAsync(token), null, ImportScope.All with { SkipsConflicts = true }, token);
        if (!await clusters.TargetRegistry.ExistsAsync(token))
        {
            if (source.Versions.Count + source.Unreadable.Count > 0)
                findings.Problems.Add("schemas: the target has no registry; set schema.registry.bind on its brokers");
            return;
        }

        RegistrySnapshot target = await RegistrySnapshot.ReadAsync(
            await clusters.TargetRegistry.GetAsync(token), source, ImportScope.All, token);
        ImportPlan plan = new(source, target);
        findings.Problems.AddRange(plan.Conflicts.Select(each => $"schemas: {each}"));
        findings.Problems.AddRange(source.Versions.Values
            .Where(each => !each.IsDeleted && target.Versions.GetValueOrDefault(each.Key) is { IsDeleted: true })
            .Select(each => $"schemas: {each} is deleted in the target"));
        findings.Notes.AddRange(plan.Warnings.Select(each => $"schemas: {each}"));
        if (expectsCopy)
            findings.Problems.AddRange(plan.Changes.Select(each => $"schemas: an import has yet to {each}"));
        else if (plan.HasChanges)
            findings.Notes.Add(
                $"schemas: copy {CountText.Of(plan.Additions.Count, "version")} with `broker schema import`");
    }
}
