using System.Globalization;
using Broker.Model;
using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

internal sealed record SiteOptions
{
    /// <summary>Null unless the broker belongs to one of several sites.</summary>
    public string? Name { get; init; }

    /// <summary>The site never creates a cluster.</summary>
    public bool IsStandby { get; init; }

    /// <summary>The brokers that get replicas in a promotion, besides the metadata voters.</summary>
    public IReadOnlyList<BrokerId> Brokers { get; init; } = [];

    /// <summary>Zero for none.</summary>
    public TimeSpan Lease { get; init; }
}

/// <summary>The settings of a broker that belongs to one of several sites.</summary>
internal static class SiteSettings
{
    /// <summary>Several polls of the site log fit into it.</summary>
    private static readonly TimeSpan MinLease = TimeSpan.FromSeconds(3);

    public static readonly SettingTable Table = new();

    private static readonly SettingSection<SiteOptions> Section =
        new(Table, o => o.Site, (o, v) => o with { Site = v });

    public static readonly Setting<string> Name = new Setting<string>(
        "site.name", "", "up to 32 letters, digits and hyphens, or empty",
        "The [site](second-site.md) of this broker; the same on all its brokers. Only the active site serves clients.",
        text => text.Length <= 32 && text.All(each => char.IsAsciiLetterOrDigit(each) || each == '-') ? text : null)
        .Declare(Section, (o, v) => o with { Name = v.Length > 0 ? v : null }, MustAgree(o => o.Site.Name ?? ""));

    public static readonly Setting<bool> Standby = SettingKind.Flag(
        "site.standby", false, "Waits for another site's backups, instead of creating a cluster at the first start.")
        .Declare(Section, (o, v) => o with { IsStandby = v }, Local);

    public static readonly Setting<IReadOnlyList<BrokerId>> Brokers = new Setting<IReadOnlyList<BrokerId>>(
        "site.brokers", "", "a list of broker ids, or empty",
        "The ids of all brokers of this site; the same on each. Default: the metadata voters.", IdsOrNull)
        .Declare(
            Section, (o, v) => o with { Brokers = v }, MustAgree(o => SetOf(o.Site.Brokers.Select(id => $"{id}"))));

    public static readonly Setting<TimeSpan> Lease = SettingKind.Milliseconds(
        "site.lease.ms", 0, 0, 600_000,
        "Closes the client listeners after this long [without the store](second-site.md#two-active-sites); 0: never.")
        .Declare(Section, (o, v) => o with { Lease = v }, MustAgree(o => o.Site.Lease));

    public static void Check(BrokerOptions broker, SettingErrors errors)
    {
        SiteOptions site = broker.Site;
        if (site.Name is null && (site.IsStandby || site.Brokers.Count > 0 || site.Lease > TimeSpan.Zero))
            errors.Add(Name.Key, "required by the other site.* settings; give all brokers of a site one name.");
        if (site.Name is not null && !(broker.RemoteStorage.IsEnabled && broker.Backup.IsEnabled))
            errors.Add(Name.Key, "sites follow each other's backups; set remote.storage.url and backup.enable.");
        if (site.Lease > TimeSpan.Zero && site.Lease < MinLease)
            errors.Add(Lease.Key, $"too short; expected: 0, or at least {MinLease.TotalMilliseconds}.");
    }

    private static List<BrokerId>? IdsOrNull(string text)
    {
        List<BrokerId> ids = [];
        foreach (string item in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (!int.TryParse(item, NumberStyles.None, CultureInfo.InvariantCulture, out int id))
                return null;
            ids.Add(new(id));
        }

        return ids;
    }
}
