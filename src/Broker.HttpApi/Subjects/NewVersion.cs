using System.ComponentModel;
using Broker.HttpApi.Errors;
using Broker.Schemas;
using Broker.Server.Routing.Schemas;

namespace Broker.HttpApi.Subjects;

internal sealed record NewVersion(
    string Schema, [property: Description("AVRO (the default), PROTOBUF or JSON.")] string? Type = null,
    NewReference[]? References = null)
{
    private const int MaxNameLength = 1024;
    private const int Latest = -1;

    public SchemaView ToView()
    {
        NewReference[] references = References ?? [];
        return references.Length <= SchemaLimits.MaxReferences && references.All(
            each => each is { Name.Length: > 0 and <= MaxNameLength, Subject.Length: > 0 and <= MaxNameLength })
            ? new(0, Type ?? "", Schema, references.Select(each => (each.Name, each.Subject, each.Version ?? Latest)))
            : throw ProblemException.Invalid(
                $"A reference needs a name and a subject of 1 to {MaxNameLength} characters.",
                $"Send at most {SchemaLimits.MaxReferences} such references.");
    }
}

internal sealed record NewReference(
    string Name, string Subject, [property: Description("Default: the latest.")] int? Version = null);

internal sealed record RegistrationResult(
    [property: Description("In a dry run, null unless the subject already has the schema.")] int? Version,
    [property: Description("Null in a dry run.")] int? Id,
    IReadOnlyList<string> Incompatibilities);
