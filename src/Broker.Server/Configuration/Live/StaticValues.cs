namespace Broker.Server.Configuration.Live;

/// <summary>A broker's canonical static values of the settings that are not local. Immutable.</summary>
/// <param name="nonDefault">By key. A newer version may have added keys, which are ignored.</param>
internal sealed class StaticValues(IReadOnlyDictionary<string, string> nonDefault)
{
    public static readonly SettingDeclaration[] Compared = [.. Settings.Declarations.Where(each => !each.Role.IsLocal)];

    public static readonly SettingDeclaration[] Discarding = [.. Compared.Where(each => each.Role.Discards != null)];

    private static readonly Dictionary<string, string> Defaults =
        Compared.ToDictionary(each => each.Key, each => each.ValueIn(SettingBinding.Defaults));

    public IReadOnlyDictionary<string, string> NonDefault => nonDefault;

    public string this[SettingDeclaration setting] => nonDefault.GetValueOrDefault(setting.Key) ?? DefaultOf(setting);

    public static string DefaultOf(SettingDeclaration setting) => Defaults[setting.Key];

    public static StaticValues Of(BrokerOptions options) => new(Compared
        .Select(each => (each.Key, Value: each.ValueIn(options))).Where(each => each.Value != Defaults[each.Key])
        .ToDictionary());

    /// <summary>From values as they were configured, which is how DescribeConfigs returns them.</summary>
    public static StaticValues OfGiven(IReadOnlyDictionary<string, string> given)
    {
        BrokerOptions options = SettingBinding.Defaults with { Given = given };
        foreach (SettingDeclaration setting in Compared)
        {
            if (SettingAlias.NamesOf(setting.Key).FirstOrDefault(given.ContainsKey) is { } name)
                options = setting.With(options, SettingAlias.Convert(given[name], name, setting.Key)!);
        }

        return Of(options);
    }

    /// <summary>Makes <see cref="BrokerOptions.Given"/> match the values that were not loaded from it.</summary>
    public static BrokerOptions AsGiven(BrokerOptions options)
    {
        (StaticValues actual, StaticValues loaded) = (Of(options), OfGiven(options.Given));
        SettingDeclaration[] changed = [.. Compared.Where(each => !each.Role.IsEffect && actual[each] != loaded[each])];
        var given = new SortedDictionary<string, string>(options.Given.ToDictionary(), StringComparer.Ordinal);
        foreach (SettingDeclaration setting in changed)
        {
            foreach (string name in SettingAlias.NamesOf(setting.Key))
                given.Remove(name);
            if (actual.NonDefault.TryGetValue(setting.Key, out string? value))
                given[setting.Key] = value;
        }

        return changed is [] ? options : options with { Given = given };
    }

    /// <summary>The values that keep all that any of these brokers keeps, of the settings that can discard.</summary>
    public static StaticValues KeepingMost(IReadOnlyCollection<StaticValues> brokers) => new(Discarding
        .Select(each => (each.Key, Value: brokers.Select(one => one[each]).Aggregate(each.Role.Discards!.KeepingMore)))
        .Where(each => each.Value != Defaults[each.Key]).ToDictionary());

    /// <summary>These values, but the given ones where these keep less. Only those that can discard.</summary>
    public StaticValues KeepingAlso(IReadOnlyDictionary<string, string> others) => others.Count == 0 ? this : new(
        Discarding.ToDictionary(
            each => each.Key,
            each => others.GetValueOrDefault(each.Key) is { } other
                && each.Role.Discards!.KeepingMore(other, this[each]) != this[each] ? other : this[each]));

    /// <summary>The settings by which these values may discard data that the earlier ones keep.</summary>
    public IEnumerable<SettingDeclaration> KeepingLessThan(StaticValues earlier) => Discarding.Where(
        each => this[each] != earlier[each] && each.Role.Discards!.Loss(earlier[each], this[each]) is not null
            && each.Role.Discards.KeepingMore(earlier[each], this[each]) != this[each]);

    public bool DiscardsLike(StaticValues other) => Discarding.All(each => this[each] == other[each]);

    /// <summary>Applies the values that can discard. An option that has its value keeps its precision.</summary>
    public BrokerOptions ApplyTo(BrokerOptions options) => Discarding.Where(each => each.ValueIn(options) != this[each])
        .Aggregate(options, (changed, each) => each.With(changed, this[each]));
}
