using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Broker.Server.Configuration.Live;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;

namespace Broker.Tiering.Sites;

/// <summary>Compares what a cluster is at its active site with what it would be at a standby site. Pure.</summary>
/// <param name="Image">The cluster's metadata, as of now or of a backup point.</param>
/// <param name="Leader">The active site's report; null if there is none.</param>
internal sealed record SiteReview(StandbySite Standby, ClusterImage Image, HostReport? Leader)
{
    /// <summary>As for the health condition <c>backup_overdue</c>.</summary>
    private static readonly TimeSpan PointGrace = TimeSpan.FromSeconds(5);

    private static readonly SettingDeclaration Factor = Settings.Find(Settings.ReplicationFactor.Key)!;

    private static readonly HashSet<string> AccessKeys = [.. SecuritySettings.Table.Declarations
        .Concat(AuthorizationSettings.Table.Declarations).Select(each => each.Key)];

    /// <summary>For each setting that protects writes, whether the standby's value protects them less.</summary>
    private static readonly Dictionary<string, Func<long, long, bool>> Durability = new()
    {
        [TopicConfigTable.MinInSyncReplicas] = (standby, active) => standby < active,
        ["log.flush.interval.messages"] = (standby, active) => standby > active,
        ["log.flush.interval.ms"] = (standby, active) => standby > active,
    };

    /// <summary>The settings that the cluster would inherit, because the standby's own keep less data.</summary>
    public string Inherited => KeptValues.Format(RestoredRules.Inherited(
        Image, new RestoreRecord(0, default, default, "", null, [], []).WithHosts(Standby.Profiles)));

    /// <summary>Why the standby would delete data; null if it would not. Only an old point has no settings.</summary>
    public string? Loss => Image.Level >= FeatureLevel.Floor || Active is null ? null : (
        from host in Standby.Profiles
        from setting in host.Settings.KeepingLessThan(Active.Host.Settings)
        where !IsOverridden(setting)
        select $"broker {host.Broker} of site '{Standby.Name}' would delete data that the active site keeps: "
            + $"{Contrast(setting, host)}. Correct that").FirstOrDefault()
        ?? RestoredRules.FindDropped([Active.Host.Settings.NonDefault]);

    /// <summary>How the cluster would lose durability, or change who can use it. These do not prevent a move.</summary>
    public IEnumerable<string> Shortfalls => OfSize().Concat(OfHosts().DistinctBy(each => each.Subject)
        .Select(each => $"broker {each.Broker} of site '{Standby.Name}' {each.Text}"));

    /// <summary>Why a switch is refused; null if it is not.</summary>
    public string? SwitchProblem => Standby.SwitchProblem ?? FindUpgradeProblem(Image);

    private HostProfile? Active => Leader?.Profile;

    /// <summary>Why the active site must finish its upgrade before a switch; null if it need not.</summary>
    public static string? FindUpgradeProblem(ClusterImage image) => image.Level is > 0 and < FeatureLevel.Floor
        ? $"the active site is at feature level {image.Level}, and a switch needs level {FeatureLevel.Floor}. Upgrade "
            + "it, and wait for its next backup point. If it is lost, run 'broker site failover'"
        : RestoredRules.FindDropped(image) is { } dropped
        ? $"{dropped}. Before a switch, remove that from all brokers of the active site, and from {KeptValues.Config}"
        : null;

    /// <summary>Why a failover would lose more than <c>backup.interval.ms</c> allows; null if it would not.</summary>
    /// <param name="leader">Of the cluster that wrote the point, so that both have the same cluster time.</param>
    public static string? FindStalePoint(BackupPoint? point, HostReport? leader) => point switch
    {
        null => "there is no backup point",
        { IsComplete: false } => $"backup point {point.Number} is partial, because partitions have no leader",
        _ when leader is { Profile: { } profile, Staged: { } reported }
            && reported - point.Time is var age && age > profile.BackupInterval + PointGrace =>
            $"the newest backup point is {(long)age.TotalSeconds} s old, and a failover would lose all that followed. "
                + "See backup_overdue in 'broker cluster health'",
        _ => null,
    };

    private IEnumerable<string> OfSize()
    {
        PartitionImage[] partitions = [.. Image.Topics.Values.SelectMany(topic => topic.Partitions)];
        int replicas = partitions.Select(each => each.Target.Length).DefaultIfEmpty().Max();
        if (replicas > Standby.Brokers.Length)
        {
            int count = Standby.Brokers.Length;
            yield return $"site '{Standby.Name}' has {count} broker(s), so replication factors are lowered to that";
        }
        else if (Standby.Voters.Length < 3 && Leader?.Voters.Length >= 3)
        {
            yield return $"site '{Standby.Name}' has {Standby.Voters.Length} metadata voter(s), and survives the loss "
                + "of none";
        }

        int factor = FactorOf(Active?.Host, Leader?.Voters.Length ?? 0);
        if (Active is not null && factor <= Standby.Brokers.Length && !IsOverridden(Factor)
            && Standby.Profiles.FirstOrDefault(each => FactorOf(each, Standby.Voters.Length) < factor) is { } lower)
        {
            yield return $"broker {lower.Broker} of site '{Standby.Name}' creates topics with fewer than {factor} "
                + $"replicas; see {Factor.Key}";
        }

        int before = Math.Min(replicas, CountRacks(Image.Brokers.Values.Select(each => each.Details.Rack)));
        int after = CountRacks(Standby.Profiles.Select(each => each.Rack));
        if (before > after && Standby.Profiles.Count() == Standby.Brokers.Length)
            yield return $"site '{Standby.Name}' has {after} rack(s), but replicas are spread over {before}";

        static int CountRacks(IEnumerable<string?> racks) => Math.Max(1, racks.Distinct().Count());
    }

    private static int FactorOf(RestoreHost? host, int voters) =>
        int.TryParse(host?.Settings[Factor], out int factor) ? factor : DefaultReplication.BuiltIn(voters);

    private IEnumerable<(BrokerId Broker, string Subject, string Text)> OfHosts()
    {
        foreach (HostProfile profile in Standby.Hosts.Where(each => Standby.Brokers.Contains(each.Broker))
            .Select(each => each.Profile).OfType<HostProfile>())
        {
            RestoreHost host = profile.Host;
            if (profile.ListenerProblem.Length > 0)
            {
                yield return (host.Broker, "listeners", "cannot reach any address that it advertises to clients: "
                    + profile.ListenerProblem.TrimEnd('.'));
            }

            if (Active is null)
                continue;
            foreach (SettingDeclaration setting in StaticValues.Compared.Where(each => Weakens(each, host.Settings)))
                yield return (host.Broker, setting.Key, $"differs from the active site: {Contrast(setting, host)}");
            foreach (string entrance in Active.Entrances.Except(profile.Entrances).Select(HostProfile.Redact))
                yield return (host.Broker, entrance, $"lacks what clients use at the active site: {entrance}");
            foreach (string entrance in profile.Entrances.Except(Active.Entrances).Select(HostProfile.Redact))
                yield return (host.Broker, entrance, $"has what the active site does not allow: {entrance}");
        }
    }

    private bool Weakens(SettingDeclaration setting, StaticValues standby)
    {
        (string own, string active) = (standby[setting], Active!.Host.Settings[setting]);
        return own != active && !IsOverridden(setting) && (AccessKeys.Contains(setting.Key)
            || Durability.GetValueOrDefault(setting.Key)?.Invoke(DataLoss.Limit(own), DataLoss.Limit(active)) == true);
    }

    private bool IsOverridden(SettingDeclaration setting) =>
        DynamicSettings.ValueIn(Image, BrokerId.None, setting.Key) is not null;

    // Health shows this text to users who may not see principals or URLs.
    private string Contrast(SettingDeclaration setting, RestoreHost host) =>
        setting.Definition.Type == TopicConfigType.String || (AccessKeys.Contains(setting.Key)
            && setting.Definition.Type != TopicConfigType.Boolean)
            ? $"{setting.Key} has another value"
            : $"{setting.Key} is {host.Settings[setting]}, not {Active!.Host.Settings[setting]}";
}
