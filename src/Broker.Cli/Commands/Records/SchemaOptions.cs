using System.CommandLine;
using Broker.Cli.Input;
using Broker.Schemas.Records;

namespace Broker.Cli.Commands.Records;

/// <summary>The options of <c>produce</c> that select the schema of keys or of values.</summary>
/// <param name="part">"key" or "value".</param>
internal sealed class SchemaOptions(string part, params string[] aliases)
{
    private readonly Option<bool> _encode = new($"--encode-{part}", aliases)
    {
        Description = $"Each {part} is JSON: encode it with the latest schema of the subject TOPIC-{part}",
    };

    private readonly Option<string?> _subject = new($"--{part}-subject") { Description = "Encode with this subject" };
    private readonly Option<int?> _version = new($"--{part}-version") { Description = "Encode with this version" };
    private readonly Option<int?> _id = new($"--{part}-schema-id") { Description = "Encode with this schema" };
    private readonly Option<string?> _message = new($"--{part}-message")
    {
        Description = "Encode as this Protobuf message; default: the first",
    };

    public Option[] Options => [_encode, _subject, _version, _id, _message];

    /// <summary>Null if no option is given.</summary>
    public InputSchema? Read(ParseResult parsed)
    {
        SchemaChoice choice = new(
            parsed.GetAtLeast(_id, 1), parsed.GetValue(_subject), parsed.GetAtLeast(_version, 1),
            parsed.GetValue(_message));
        if (choice.Problem is { } problem)
            throw new UsageException($"for the {part}, {problem}");
        return parsed.GetValue(_encode) || choice != new SchemaChoice() ? new InputSchema(choice) : null;
    }
}
