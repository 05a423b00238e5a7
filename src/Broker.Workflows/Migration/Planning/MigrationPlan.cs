using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Client.Groups;
using Broker.Metadata;
using Broker.Model;
using Broker.Workflows.Migration.Copying;
using Broker.Workflows.Migration.Groups;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;
using Broker.Yaml;

namespace Broker.Workflows.Migration.Planning;

/// <summary>The files of a migration, and what will not work in the target. Changes neither cluster.</summary>
internal sealed class MigrationPlan(ClusterPair clusters)
{
    public const string MirrorFile = "mirror.yaml";
    public const string FinalFile = "final.yaml";
    public const string MirrorMakerFile = "mm2.properties";

    /// <summary>No broker decompresses a larger batch.</summary>
    public const int RecordBytesLimit = 256 << 20;

    private static readonly string[] Plugins =
        ["create.topic.policy.class.name", "alter.config.policy.class.name", "client.quota.callback.class"];

    /// <summary>The source's compacted topics.</summary>
    private HashSet<string> _compacted = [];

    /// <summary>The topics whose records are read: compacted, all or none.</summary>
    public string Scan { get; init; } = "compacted";

    /// <summary>Every copy accepts a record of this size, whatever the scan finds.</summary>
    public long MaxRecordBytes { get; init; }

    public Findings Findings { get; } = new();

    /// <summary>The contents, by file name.</summary>
    public OrderedDictionary<string, string> Files { get; } = [];

    public async Task CreateAsync(params MirrorLogin[] logins)
    {
        TargetSetup setup = await TargetSetup.ReadAsync(clusters, ResourceKinds.All);
        Findings.Problems.AddRange([.. setup.Findings.Problems, .. setup.OmittedGrants]);
        Findings.Notes.AddRange([.. setup.Unlisted, .. setup.Findings.Notes, .. clusters.Source.Gaps]);
        Resource[] topics =
            [.. setup.Sections.Where(each => TargetSetup.HasRecords(each.Key)).SelectMany(each => each.Value)];
        int replicas = Math.Min(TargetSetup.SafeReplicas, (await clusters.Target.BrokersAsync()).Length);
        if (replicas < TargetSetup.SafeReplicas)
            Findings.Notes.Add($"only {replicas} of the target's brokers run, so new topics will tolerate no failure");

        Dictionary<string, TopicContents> contents = await ScanAsync(topics);
        Files[MirrorFile] = "# Apply this before MirrorMaker starts.\n"
            + setup.ToYaml((kind, each) => MirrorPhase.Of(kind, each, contents.GetValueOrDefault(each.Name)));
        Files[MirrorMakerFile] = MirrorConfig.Of(
            logins.SelectMany(login => login.ToLines(Findings)),
            clusters.Selection,
            await CheckTopicsAsync([.. topics.Select(topic => topic.Name)]),
            replicas,
            topics.Append(new(""))
                .Max(each => MirrorPhase.MessageBytesOf(each, contents.GetValueOrDefault(each.Name))));
        Files[FinalFile] = "# Apply this before `broker migrate copy`, or after MirrorMaker has stopped.\n"
            + setup.ToYaml((_, each) => each) + await AcceptResumptionsAsync(setup, contents);

        await CheckBrokersAsync();
        await CheckGroupsAsync();
        Findings.Problems.AddRange(await CutoverForecast.FindProblemsAsync(clusters));
        Findings.Notes.AddRange((await ExtraAccess.FindAsync(clusters, setup)).Problems
            .Select(each => $"the cutover will refuse: {each}"));
        await SchemaComparison.RunAsync(clusters, Findings, expectsCopy: false);
        try
        {
            foreach (string name in new[] { MirrorFile, FinalFile })
            {
                SetupFile file = SetupFile.Parse(name, Files[name]);
                PlanOptions options = new() { ConvertsTopics = true, Caller = clusters.Caller?["User:".Length..] };
                SetupPlan plan = await SetupPlan.CreateAsync(clusters.Target.Client, file, options, clusters.Token);
                Array.ForEach(name == MirrorFile ? plan.Changes : [], Review);
            }
        }
        catch (UsageException refusal)
        {
            Findings.Problems.AddRange(refusal.Lines.Where(line => line != Problems.NothingChanged)
                .Select(line => $"in the target: {line}"));
        }
    }

    private async Task<Dictionary<string, TopicContents>> ScanAsync(Resource[] topics)
    {
        _compacted = [.. topics.Where(MirrorPhase.IsCompacted).Select(topic => topic.Name)];
        Dictionary<string, TopicState> states = await clusters.Source.TopicsAsync();
        var scanned = topics.Where(topic => Scan == "all" || (Scan == "compacted" && _compacted.Contains(topic.Name)));
        var found = await SourceScan.RunAsync(clusters, scanned.Select(topic => states[topic.Name]), Findings);
        if (found.Count < topics.Length && MaxRecordBytes <= 1)
            Findings.Notes.Add("if a record may exceed 32 MiB uncompressed, pass --scan all or --max-record-bytes");
        Dictionary<string, TopicContents> all = [];
        foreach (Resource topic in topics)
        {
            TopicContents contents = found.GetValueOrDefault(topic.Name);
            if (contents.HasKeylessRecords && _compacted.Contains(topic.Name))
                Findings.Notes.Add($"topic '{topic.Name}' has records without a key, so only {FinalFile} compacts it");
            string large = $"topic '{topic.Name}' has a record of {contents.MaxRecordBytes} bytes";
            if (contents.MaxRecordBytes > RecordBytesLimit)
                Findings.Problems.Add($"{large}, more than the target accepts; delete it, or --exclude the topic");
            else if (MirrorPhase.MessageBytesOf(topic, contents) > MirrorPhase.MessageBytesOf(topic, default))
                Findings.Notes.Add($"{large}; the target's brokers need a heap of up to 48 times that");
            all[topic.Name] = contents with { MaxRecordBytes = Math.Max(contents.MaxRecordBytes, MaxRecordBytes) };
        }

        return all;
    }

    /// <summary>
    /// The final file resumes the source's compaction, TTLs and limits, which the mirror's file suspends. It accepts
    /// those losses in its last lines, so that a file that is cut off accepts none.
    /// </summary>
    private async Task<string> AcceptResumptionsAsync(TargetSetup setup, Dictionary<string, TopicContents> contents)
    {
        Dictionary<string, TopicState> existing = await clusters.Target.TopicsAsync();
        string[] names =
        [
            .. from section in setup.Sections
               from final in section.Value
               let mirror = MirrorPhase.Of(section.Key, final, contents.GetValueOrDefault(final.Name))
               where mirror is not null
                   && (!existing.TryGetValue(final.Name, out TopicState? topic) || MirrorPhase.Includes(topic))
                   && mirror.Values.Keys.Any(key => mirror[key] != final[key]
                       && KafkaReview.LossOf(key, mirror.Effective, final.Effective) is not null)
               select section.Key.LossName(final, null),
        ];
        return names is [] ? "" : YamlOutput.Of(new JsonObject { [FileRules.AcceptKey] = names.ToJson() });
    }

    private void Review(Change change)
    {
        // Suspending or resuming a copy's compaction discards nothing that the source keeps.
        if (_compacted.Contains(change.Name) && MirrorPhase.IsMarked(change.Current?[TopicConfigTable.MaxMessageBytes]))
            change.Differences.RemoveAll(each => each.Key == TopicConfigTable.CleanupPolicy);
        Findings.Notes.AddRange(change.Warnings.Select(warning => $"{change}: {warning}"));
        Findings.Problems.AddRange(change.Losses.Where(_ => TargetSetup.HasRecords(change.Kind))
            .Select(loss => $"{change} exists in the target, and with {MirrorFile}, {loss}"));
        if (change.Blocker is { } blocker && change.Kind != ResourceKinds.Users)
            Findings.Problems.Add($"{change}: {blocker}");
        if (change.Subject["deny"] == "true" && change.Subject["operations"] is "Write" or "All"
            && TargetSetup.PrincipalOf(change.Subject) is var denied
            && (denied == "User:*" || denied == clusters.Caller))
        {
            Findings.Problems.Add($"{change} also applies to MirrorMaker; make its user a super user of the target");
        }
    }

    /// <summary>Returns the selected topics that MirrorMaker must skip.</summary>
    private async Task<List<string>> CheckTopicsAsync(HashSet<string> planned)
    {
        List<string> skipped = [];
        Dictionary<string, TopicState> existing = await clusters.Target.TopicsAsync();
        Findings.Notes.AddRange(await clusters.DescribeExcludedAsync());
        Findings.Problems.AddRange(await SourceVisibility.CheckNamesAsync(clusters));
        foreach (TopicState topic in await clusters.TopicsAsync())
        {
            if (!planned.Contains(topic.Name))
            {
                skipped.Add(topic.Name);
                (topic.Configs.IsQueue && await HasRecordsAsync(topic) ? Findings.Problems : Findings.Notes).Add(
                    $"the records of '{topic.Name}' are not copied; drain it until they are deleted, or --exclude it"
                    + (topic.Configs.IsQueue ? " and move them last with `broker migrate messages`" : ""));
            }
            else if (topic.Name is ['.', ..])
            {
                Findings.Problems.Add(
                    $"topic '{topic.Name}': MirrorMaker skips names that start with a dot; copy it yourself");
            }
            else if (topic.Name is ['_', '_', ..])
            {
                Findings.Notes.Add($"topic '{topic.Name}': MirrorMaker skips this name, but the copy does not");
            }
        }

        if (planned.Where(existing.ContainsKey).ToArray() is [var first, ..] present)
            Findings.Notes.Add(
                $"MirrorMaker appends to {CountText.Of(present.Length, "existing topic")}, such as '{first}'");
        return skipped;
    }

    private async Task<bool> HasRecordsAsync(TopicState topic)
    {
        TopicPartition[] all =
            [.. Enumerable.Range(0, topic.Partitions).Select(i => new TopicPartition(topic.Name, i))];
        var partitions = clusters.Source.Client.Partitions;
        var starts = await partitions.ListOffsetsAsync(all, StartPosition.Earliest, token: clusters.Token);
        var ends = await partitions.ListOffsetsAsync(all, StartPosition.Latest, token: clusters.Token);
        return Array.Exists(all, each => starts[each] != ends[each]);
    }

    private async Task CheckBrokersAsync()
    {
        string[] compared =
        [
            "auto.create.topics.enable", "num.partitions", "offsets.retention.minutes", "transaction.max.timeout.ms",
            SetupComparison.DeliveryLimit, SetupComparison.RetentionExtension,
        ];
        try
        {
            Resource source = (await clusters.Source.ReadAsync(ResourceKinds.Cluster)).Single();
            Resource target = (await clusters.Target.ReadAsync(ResourceKinds.Cluster)).Single();
            Findings.Notes.AddRange(
                from key in compared.Union(TargetSetup.Pinned.Select(each => each.Default)).Union(source.Values.Keys)
                where source.Effective(key) is { } value && value != target.Effective(key)
                select $"broker config {key} is '{source.Effective(key)}' in the source, but '{target.Effective(key)}' "
                    + "in the target" + (TargetSetup.Pinned.Any(each => each.Default == key)
                        ? "; topics that MirrorMaker creates later get the latter"
                        : ""));
            if (source.Effective("allow.everyone.if.no.acl.found") == "true")
                Findings.Notes.Add("the source has allow.everyone.if.no.acl.found=true, so clients may lack ACLs");

            // GSSAPI is Kafka's default, also without a SASL listener.
            if (source.Effective("sasl.kerberos.service.name") is [_, ..])
                Findings.Problems.Add("the source uses Kerberos; move its clients to SCRAM, OAuth or certificates");
            Findings.Notes.AddRange(
                from key in Plugins
                where source.Effective(key) is [_, ..]
                select $"broker config {key}: Java plugins do not run in the target");
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e))
        {
            Findings.Notes.Add($"broker configs are not compared: {e.Message}");
        }
    }

    private async Task CheckGroupsAsync()
    {
        TopicState[] topics = await clusters.TopicsAsync();
        foreach (GroupListing group in (await clusters.Source.Client.Groups.ListAsync(clusters.Token)).Groups)
        {
            string? advice = group.ProtocolType switch
            {
                "connect" => "stop its Connect workers with the other clients; its internal topics must move too",
                GroupPositions.Share when clusters.Selection.HasPrefix(group.Id) =>
                    "only its start offsets move, so let it finish the records that it has begun",
                _ when topics.Any(topic => GroupPositions.IsStreamsTopic(group.Id, topic.Name)) =>
                    "only with MirrorMaker, delete this Streams application's state directories after the move",
                _ => null,
            };
            if (advice is not null)
                Findings.Notes.Add($"group '{group.Id}': {advice}");
        }
    }
}
