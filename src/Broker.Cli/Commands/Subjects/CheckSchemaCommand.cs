using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.SchemaRegistry;
using Broker.Workflows.Migration.Schemas;

namespace Broker.Cli.Commands.Subjects;

/// <summary><c>broker schema check</c>: whether the registry would accept files. It checks all of them.</summary>
internal sealed class CheckSchemaCommand : SchemaCommand
{
    private const int InvalidCode = 2, IncompatibleCode = 3;

    private readonly SchemaFileOptions _files = new(isCheck: true);
    private readonly Option<int?> _version = new("--version")
    {
        Description = "Compare with this version; default: with those that the compatibility level requires",
    };

    private readonly Option<bool> _requireSubject = new("--require-subject")
    {
        Description = "Fail for a subject that does not exist, which may be a misspelling",
    };

    public CheckSchemaCommand()
        : base("check", "Check schema files against their subjects; exits with 2 if invalid, 3 if incompatible")
    {
        _files.AddTo(this);
        Options.Add(_version);
        Options.Add(_requireSubject);
    }

    private enum Status
    {
        Compatible,
        New,
        Incompatible,
        Invalid,
    }

    protected override async Task<Result?> ExecuteAsync(
        RegistryConnection connection, ParseResult parsed, CancellationToken token)
    {
        SchemaFile[] files = _files.Read(parsed);
        int? version = parsed.GetAtLeast(_version, 1);
        ISchemaRegistryClient registry = await connection.GetAsync(token);
        List<Verdict> results = [];
        foreach (SchemaFile file in files)
        {
            results.Add(await CheckAsync(file));
            parsed.Print(new(null, () => Print(results[^1])));
        }

        ExitCode = results.Any(each => each.Status == Status.Invalid) ? InvalidCode
            : results.Any(each => each.Status == Status.Incompatible) ? IncompatibleCode
            : 0;
        return new(new JsonObject { ["passed"] = ExitCode == 0, ["files"] = results.Select(Describe).ToJson() });

        async Task<Verdict> CheckAsync(SchemaFile file)
        {
            try
            {
                SchemaDefinition schema = await file.LoadAsync(registry, token);
                if (await StoredVersion.ListLiveAsync(registry, file.Subject, token) is [])
                {
                    return parsed.GetValue(_requireSubject)
                        ? new(file, Status.Invalid, [], "the subject does not exist")
                        : new(file, Status.New, []);
                }

                CompatibilityResult result = await registry.CheckCompatibilityAsync(
                    file.Subject, schema, version, parsed.GetValue(_files.Normalize), token);
                return result.IsCompatible
                    ? new(file, Status.Compatible, [])
                    : new(file, Status.Incompatible, Causes(result));
            }
            catch (Exception e) when (
                e is UsageException or SchemaRegistryException { StatusCode: HttpStatusCode.UnprocessableEntity })
            {
                return new(file, Status.Invalid, [], e.Message);
            }
        }
    }

    // Other registries return only messages.
    private static IReadOnlyList<SchemaIncompatibility> Causes(CompatibilityResult result) =>
        result.Incompatibilities.Count > 0
            ? result.Incompatibilities
            : [.. result.Messages.Select(message => new SchemaIncompatibility("", message, null))];

    private static void Print(Verdict result)
    {
        string subject = result.File.Subject;
        Console.WriteLine($"{result.File.Path}: " + result.Status switch
        {
            Status.Compatible => $"compatible with {subject}",
            Status.New => $"valid; {subject} is a new subject",
            Status.Incompatible => $"incompatible with {subject}",
            _ => $"invalid for {subject}: {result.Error}",
        });
        foreach ((string field, string reason, int? version) in result.Causes)
        {
            string where = field + (version is null ? "" : $", version {version}");
            Console.WriteLine(field.Length > 0 ? $"  {where}: {reason}" : $"  {reason}");
        }
    }

    private static JsonObject Describe(Verdict result) => new()
    {
        ["file"] = result.File.Path,
        ["subject"] = result.File.Subject,
        ["status"] = result.Status.ToString().ToLowerInvariant(),
        ["error"] = result.Error,
        ["incompatibilities"] = result.Causes.Select(each => new JsonObject
        {
            ["field"] = each.Field.Length > 0 ? each.Field : null,
            ["reason"] = each.Reason,
            ["version"] = each.Version,
        }).ToJson(),
    };

    private sealed record Verdict(
        SchemaFile File, Status Status, IReadOnlyList<SchemaIncompatibility> Causes, string? Error = null);
}
