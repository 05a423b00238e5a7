using Broker.SchemaRegistry.State;
using static Broker.SchemaRegistry.RegistryException;

namespace Broker.SchemaRegistry.Rules;

/// <summary>
/// The rules for configs and modes. The empty subject has the global ones. They throw <see cref="RegistryException"/>.
/// </summary>
internal static class ConfigRules
{
    /// <summary>Returns the effective mode, unless that is read-only.</summary>
    public static RegistryMode RequireWritable(RegistryState state, string subject)
    {
        RegistryMode mode = state.EffectiveConfig(subject).Mode!.Value;
        return mode is RegistryMode.ReadWrite or RegistryMode.Import
            ? mode
            : throw new RegistryException(NotPermitted, $"{Describe(subject)} is in {mode.Name()} mode.");
    }

    public static RegistryException NoCompatibility(string subject) =>
        new(CompatibilityNotConfigured, $"{Describe(subject)} has no compatibility level of its own.");

    public static RegistryException NoMode(string subject) =>
        new(ModeNotConfigured, $"{Describe(subject)} has no mode of its own.");

    /// <summary>Null values remain as they are.</summary>
    public static SubjectConfig SetConfig(Draft draft, SubjectConfig change)
    {
        RequireWritable(draft.State, change.Subject);
        return Store(draft, change.Or(draft.State.OwnConfig(change.Subject)));
    }

    /// <summary>Returns the config that applied before.</summary>
    public static SubjectConfig DeleteConfig(Draft draft, string subject)
    {
        RequireWritable(draft.State, subject);
        SubjectConfig own = draft.State.OwnConfig(subject), before = draft.State.EffectiveConfig(subject);
        if (subject != "" && !own.HasConfig)
            throw NoSubject(subject);
        Store(draft, new(subject) { Mode = own.Mode });
        return before;
    }

    public static RegistryMode SetMode(Draft draft, string subject, RegistryMode mode, bool force)
    {
        RegistryState state = draft.State;
        if (mode == RegistryMode.Import && !force && state.EffectiveConfig(subject).Mode != mode
            && (subject == "" ? state.Versions : state.VersionsOf(subject, Deleted.Exclude)).Any(one => !one.IsDeleted))
        {
            throw new RegistryException(
                NotPermitted, $"{Describe(subject)} already has schemas. Set force=true to import beside them.");
        }

        Store(draft, state.OwnConfig(subject) with { Mode = mode });
        return mode;
    }

    /// <summary>Returns the mode that was set.</summary>
    public static RegistryMode DeleteMode(Draft draft, string subject)
    {
        SubjectConfig own = draft.State.OwnConfig(subject);
        Store(draft, own with { Mode = null });
        return own.Mode ?? (subject == "" ? RegistryMode.ReadWrite : throw NoSubject(subject));
    }

    public static SubjectConfig Store(Draft draft, SubjectConfig config)
    {
        if (config == draft.State.OwnConfig(config.Subject))
            return config;

        if (config == new SubjectConfig(config.Subject))
            draft.Remove(config);
        else
            draft.Put(config);
        return config;
    }

    private static string Describe(string subject) => subject == "" ? "The registry" : $"Subject '{subject}'";
}
