using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.SchemaRegistry;
using Broker.Model.Acls;

namespace Broker.Cli.Commands.Subjects;

/// <summary><c>broker schema configure [SUBJECT]</c>: the compatibility level and the mode.</summary>
internal sealed class ConfigureSchemaCommand : SchemaCommand
{
    private const string Default = "default";

    private readonly Argument<string?> _subject = OptionalSubject("Default: the whole registry");
    private readonly Option<string?> _compatibility = new("--compatibility")
    {
        Description = "none, or backward, forward or full, each also with _transitive; default removes the setting",
    };

    private readonly Option<string?> _mode = new("--mode")
    {
        Description = "readwrite, readonly, readonly_override or import; default removes the setting",
    };

    public ConfigureSchemaCommand()
        : base("configure", "Show or change the compatibility level and the mode")
    {
        Arguments.Add(_subject);
        Options.Add(_compatibility);
        Options.AddAll(_mode, DryRun.Option());
    }

    public static string NameOf(RegistryMode? mode) =>
        mode == RegistryMode.ReadOnlyOverride ? "READONLY_OVERRIDE" : $"{mode}".ToUpperInvariant();

    protected override async Task<Result?> ExecuteAsync(
        RegistryConnection connection, ParseResult parsed, CancellationToken token)
    {
        string? subject = parsed.GetValue(_subject);
        CompatibilityLevel? level = Choice<CompatibilityLevel>(parsed, _compatibility);
        RegistryMode? mode = Choice<RegistryMode>(parsed, _mode);
        ISchemaRegistryClient registry = await connection.GetAsync(token);
        var changes = new[] { _compatibility, _mode }.Where(each => parsed.GetValue(each) is not null)
            .ToDictionary(each => each.Name.TrimStart('-'), each => parsed.GetValue(each));
        if (await StopsAtAsync($"{DryRun.Describe(changes)} in {subject ?? "the registry"}", ValidateAsync))
            return null;

        // A read-only mode refuses the other change, so it starts after it and ends before it.
        bool setsMode = parsed.GetValue(_mode) is not null;
        bool locks = mode is RegistryMode.ReadOnly or RegistryMode.ReadOnlyOverride;
        if (setsMode && !locks)
            await registry.SetModeAsync(subject, mode, token: token);
        if (parsed.GetValue(_compatibility) is not null)
            await registry.SetCompatibilityAsync(subject, level, token);
        if (locks)
            await registry.SetModeAsync(subject, mode, token: token);

        string levelName = SchemaDefinitions.NameOf(await registry.GetCompatibilityAsync(subject, token: token));
        string modeName = NameOf(await registry.GetModeAsync(subject, token: token));
        return new(
            new JsonObject { ["subject"] = subject, ["compatibility"] = levelName, ["mode"] = modeName },
            $"compatibility {levelName}, mode {modeName}");

        async Task ValidateAsync(Preflight check)
        {
            if (changes.Count > 0)
                await RequirePermissionAsync(check, connection, AclOperation.AlterConfigs, subject);
            if (changes.Count > 0 && parsed.GetValue(_mode) is null)
                await RequireWritableAsync(registry, subject, token);
            else
                await registry.GetModeAsync(subject, token: token);
        }
    }

    private static T? Choice<T>(ParseResult parsed, Option<string?> option)
        where T : struct, Enum
    {
        if (parsed.GetValue(option) is not { } text || text.Equals(Default, StringComparison.OrdinalIgnoreCase))
            return null;
        string word = string.Concat(text.Split('_', '-'));
        return Enum.GetNames<T>().Contains(word, StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse<T>(word, ignoreCase: true)
            : throw new UsageException($"{option.Name} {text}: use {option.Description}");
    }
}
