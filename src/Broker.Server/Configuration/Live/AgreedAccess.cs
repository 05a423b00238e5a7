using Broker.Metadata;
using Broker.Server.Configuration.Authentication;
using static Broker.Server.Configuration.Authentication.SecuritySettings;

namespace Broker.Server.Configuration.Live;

/// <summary>
/// Resolves the settings that grant access from the committed static settings of all registered brokers, so that no
/// broker's own file decides what a client may do there (docs/design/data-safety.md). Any thread.
/// </summary>
internal sealed class AgreedAccess(BrokerOptions own)
{
    /// <summary>Reported if the broker has any login: a list of NAME=login or NAME=none, by listener.</summary>
    private const string LoginsKey = "listener.logins";

    private static readonly SettingDefinition[] Resolved =
    [
        AuthorizationSettings.ClassName, AuthorizationSettings.SuperUsers, AuthorizationSettings.AllowIfNoAclFound,
        PrincipalPrefixes, Issuer, Audience, ScopeRoles,
    ];

    private volatile Reading? _last;

    /// <summary>What the broker registers as its static settings.</summary>
    public IReadOnlyDictionary<string, string> Reported { get; } = ReportOf(own);

    /// <summary>Whether all brokers use one value of the setting, whatever their files say.</summary>
    public static bool Resolves(SettingDefinition setting) => Resolved.Contains(setting);

    /// <summary>Cheap: the values are recomputed only if a broker has registered other settings.</summary>
    public Values At(ClusterImage image) => _last is { } last && ReferenceEquals(last.Source, image.StaticSettings)
        ? last.Values
        : (_last = new(image.StaticSettings, Resolve(image))).Values;

    private static Dictionary<string, string> ReportOf(BrokerOptions options)
    {
        Dictionary<string, string> report = new(StaticValues.Of(options).NonDefault);
        if (options.Security.RequiresAuthentication)
        {
            report[LoginsKey] = SettingRole.SetOf(
                options.Listeners.Select(each => Entry(each.Name, options.Security.RequiresLoginOn(each.Name))));
        }

        return report;
    }

    private static string Entry(string listener, bool requiresLogin) =>
        $"{listener.ToLowerInvariant()}={(requiresLogin ? "login" : "none")}";

    /// <summary>The items of a list that more than half of the brokers have.</summary>
    private static string[] OfMajority(
        IReadOnlyDictionary<string, string>[] brokers, SettingDefinition setting, char separator) =>
    [
        .. brokers.SelectMany(each => each.GetValueOrDefault(setting.Key)?.Split(separator) ?? [])
            .CountBy(item => item).Where(each => 2 * each.Value > brokers.Length).Select(each => each.Key),
    ];

    private Values Resolve(ClusterImage image)
    {
        // The file of this broker's previous process counts until this one has registered.
        IReadOnlyDictionary<string, string>[] brokers =
        [
            .. image.StaticSettings.Values,
            .. image.StaticSettings.TryGetValue(own.Id, out var stored) && stored.Count == Reported.Count
                && Reported.All(stored.Contains) ? [] : new[] { Reported },
        ];
        bool prefixes = brokers.Any(each => each.ContainsKey(PrincipalPrefixes.Key));
        return new(
            AuthorizationOf(brokers), prefixes, Inherited(brokers, MappingRules),
            own.Security.Tokens is { } tokens ? TokensOf(brokers, tokens with { PrefixesUser = prefixes }) : null);
    }

    // A stopped broker counts too, or stopping the others would turn the ACLs off. A grant needs only a majority, so
    // that neither a missing line nor a lost host locks the administrator out.
    private AuthorizationOptions AuthorizationOf(IReadOnlyDictionary<string, string>[] brokers)
    {
        var enforcing = Array.FindAll(brokers, each => each.ContainsKey(AuthorizationSettings.ClassName.Key));
        AuthorizationOptions options = own.Authorization;
        if (enforcing is not [] && !(options.IsEnabled
            && AreLikeOwn(enforcing, AuthorizationSettings.SuperUsers, AuthorizationSettings.AllowIfNoAclFound)))
        {
            options = new()
            {
                IsEnabled = true,
                SuperUsers = OfMajority(enforcing, AuthorizationSettings.SuperUsers, ';'),
                AllowIfNoAclFound = OfMajority(enforcing, AuthorizationSettings.AllowIfNoAclFound, ',') is ["true"],
            };
        }

        return brokers.Any(RequiresMoreLogins) ? options with { RefusesAnonymous = true } : options;
    }

    // A listener that only some brokers have stays open: a cluster is secured, and opened, through such a listener.
    private bool RequiresMoreLogins(IReadOnlyDictionary<string, string> broker) =>
        broker.GetValueOrDefault(LoginsKey)?.Split(',') is { } listeners
        && (own.Listeners.Any(each =>
                !own.Security.RequiresLoginOn(each.Name) && listeners.Contains(Entry(each.Name, true)))
            || (!own.Security.RequiresAuthentication
                && listeners.All(each => each.EndsWith(Entry("", true), StringComparison.Ordinal))));

    private TokenOptions TokensOf(IReadOnlyDictionary<string, string>[] brokers, TokenOptions tokens)
    {
        var accepting = Array.FindAll(brokers, each => each.ContainsKey(Issuer.Key));
        tokens = tokens with
        {
            SubjectClaim = Inherited(accepting, SubjectClaim) ?? tokens.SubjectClaim,
            RolesClaim = Inherited(accepting, RolesClaim) ?? tokens.RolesClaim,
            ScopeClaim = Inherited(accepting, ScopeClaim) ?? tokens.ScopeClaim,
        };
        if (AreLikeOwn(accepting, Issuer, Audience, ScopeRoles))
            return tokens;

        // The broker has the signing keys of its own issuer only, so it accepts no token if the majority has another.
        bool isOwnIssuer = OfMajority(accepting, Issuer, '\n').Contains(Reported.GetValueOrDefault(Issuer.Key));
        return tokens with
        {
            Audiences = isOwnIssuer ? OfMajority(accepting, Audience, ',') : [],
            ScopeRoles = ScopeRoles.Read(string.Join(',', OfMajority(accepting, ScopeRoles, ',')))
                as (string, string)[] ?? [],
        };
    }

    private bool AreLikeOwn(IReadOnlyDictionary<string, string>[] brokers, params SettingDefinition[] settings) =>
        settings.All(setting =>
            brokers.All(each => each.GetValueOrDefault(setting.Key) == Reported.GetValueOrDefault(setting.Key)));

    /// <summary>
    /// The others' value of a setting that derives a principal, if this broker's file omits it. A value in the file
    /// applies, or the first broker of a rolling restart would keep connections with the old names.
    /// </summary>
    private T? Inherited<T>(IReadOnlyDictionary<string, string>[] brokers, Setting<T> setting)
        where T : class => own.Given.ContainsKey(setting.Key) ? null : (
            from broker in brokers
            where broker.ContainsKey(setting.Key)
            group broker by broker[setting.Key] into same
            orderby same.Count() descending
            select setting.Read(same.Key) as T).FirstOrDefault();

    /// <param name="Authorization">The broker's own instance, unless the cluster's differs.</param>
    /// <param name="MappingRules">Replaces the default of <c>ssl.principal.mapping.rules</c>; null for none.</param>
    /// <param name="Tokens">Null if this broker accepts no tokens.</param>
    internal sealed record Values(
        AuthorizationOptions Authorization,
        bool PrefixesPrincipals,
        PrincipalRules? MappingRules,
        TokenOptions? Tokens);

    private sealed record Reading(object Source, Values Values);
}
