using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Broker.Cli.Output;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Cli.Tests.Contracts;

/// <param name="Path">As in jq: <c>.partitions[].leader</c>.</param>
/// <param name="Fact">A JSON type, or <c>= VALUE</c> for a string that can have this value.</param>
internal sealed record JsonField(string Path, string Fact);

/// <summary>
/// Reads from a command's source what JSON it can print. Running it would miss the fields and values that only a sick
/// cluster has. JSON that is built in a way that this class does not know throws.
/// </summary>
internal sealed class JsonFields(CliSource source)
{
    /// <summary>Sentences for people, which may be reworded.</summary>
    private static readonly string[] Prose =
        ["cause", "error", "explanation", "failure", "message", "needsForce", "remedy", "why"];

    private readonly HashSet<SyntaxNode> _visited = [];

    /// <summary>The assignments of JSON members that no command has led to so far.</summary>
    public IEnumerable<string> Unvisited() => source.JsonAssignments().Except(_visited).Select(Locate);

    public IEnumerable<JsonField> Of(Type command) =>
        from body in source.Reachable(command)
        where !CliSource.WritesConfigFiles(body.Syntax.SyntaxTree)
        from operation in body.Descendants()
        from field in operation switch
        {
            IInvocationOperation { TargetMethod: { ContainingType.Name: "Json", Name: "Print" or "Line" } } print =>
                Describe(new Bound(print.Arguments[0].Value), ""),
            IInvocationOperation { TargetMethod.Name: "ToJsonString", Instance: { } json } =>
                Describe(new Bound(json), ""),
            IObjectCreationOperation { Type.Name: nameof(Utf8JsonWriter) } => Written(new Bound(body), new([""])),
            _ => [],
        }
        select field;

    private static string Locate(SyntaxNode node) => $"{node.GetLocation().GetLineSpan()}: {node}";

    private static string? ScalarOf(string? type) => type switch
    {
        "Boolean" => "boolean",
        "Int16" or "Int32" or "Int64" or "UInt32" or "UInt64" or "Double" => "number",
        "String" or "DateTimeOffset" => "string",
        _ => null,
    };

    private static ITypeSymbol? NotNull(ITypeSymbol? type) =>
        type is INamedTypeSymbol { Name: "Nullable", TypeArguments: [var inner] } ? inner : type;

    private static IEnumerable<string> EnumNames(ITypeSymbol? type) =>
        NotNull(type) is { TypeKind: TypeKind.Enum } choices
            ? choices.GetMembers().OfType<IFieldSymbol>().Where(each => each.IsConst).Select(each => each.Name)
            : [];

    private static IEnumerable<JsonField> Serialized(Type type, string path)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (ScalarOf(type.Name) is { } scalar)
            return [new(path, scalar)];
        if (type.IsAssignableTo(typeof(IEnumerable)))
            return [new(path, "array"), .. Serialized(type.GenericTypeArguments.Single(), $"{path}[]")];
        return JsonTypes.Default.GetTypeInfo(type)!.Properties.Where(property => property.Get is not null)
            .SelectMany(property => Serialized(property.PropertyType, $"{path}.{property.Name}"))
            .Append(new(path, "object"));
    }

    // One enum stands for its names. Any other value appears as {}.
    private static IEnumerable<string> Interpolated(InterpolatedStringExpressionSyntax text, SemanticModel model) =>
        text.Contents is [InterpolationSyntax only]
            ? EnumNames(model.GetTypeInfo(only.Expression).Type)
            : [string.Concat(text.Contents.Select(part => part is InterpolationSyntax ? "{}" : $"{part}"))];

    private IEnumerable<JsonField> Describe(Bound value, string path) =>
        source.Origins(value).SelectMany(origin => DescribeOrigin(origin, path));

    private IEnumerable<JsonField> DescribeOrigin(Bound value, string path)
    {
        if (ScalarOf(NotNull(value.Operation.Type)?.Name) is { } scalar)
        {
            IEnumerable<string> texts = Prose.Contains(path.Split('.')[^1]) ? [] : Texts(value);
            return [new(path, scalar), .. texts.Select(text => new JsonField(path, $"= {text}"))];
        }

        switch (value.Operation)
        {
            case ISimpleAssignmentOperation { Target: IPropertyReferenceOperation { Arguments: [var name] } } member:
                _visited.Add(member.Syntax);
                return Describe(value.At(member.Value), $"{path}.{Texts(value.At(name.Value)).Single()}");
            case IObjectCreationOperation { Type.Name: "JsonObject", Initializer: { } members } creation
                when creation.Arguments.All(argument => argument.IsImplicit):
                return members.Initializers.SelectMany(member => DescribeOrigin(value.At(member), path))
                    .Append(new(path, "object"));
            case IObjectCreationOperation { Type.Name: "JsonArray", Arguments: [var items] }:
                return Describe(value.At(items.Value), path);
            case IInvocationOperation { TargetMethod.Name: "ToArray" } list:
                return Describe(value.At(list.Arguments[0].Value), path);
            case IInvocationOperation { TargetMethod.Name: "Select" or "Zip" } map:
                return [new(path, "array"), .. Describe(value.At(map.Arguments[^1].Value), $"{path}[]")];
            case IInvocationOperation { TargetMethod.Name: nameof(Json.ToJson) }:
                return [new(path, "object"), new($"{path}.*", "string")];
            case IInvocationOperation { TargetMethod.Name: nameof(Json.OfArguments) }:
                return [new(path, "object")];
            case IInvocationOperation { Arguments: [_, { Value: IFieldReferenceOperation info }, ..] }:
                object? typeInfo = typeof(JsonTypes).GetProperty(info.Field.Name)!.GetValue(JsonTypes.Default);
                return Serialized(((JsonTypeInfo)typeInfo!).Type, path);
            default:
                throw new InvalidOperationException($"Teach JsonFields to read {Locate(value.Operation.Syntax)}");
        }
    }

    /// <summary>The values of a string, as far as the source fixes them.</summary>
    private IEnumerable<string> Texts(Bound value) => source.Origins(value).SelectMany(origin => origin.Operation switch
    {
        { ConstantValue: { HasValue: true, Value: string constant } } => [constant],
        { Syntax: InterpolatedStringExpressionSyntax text, SemanticModel: { } model } => Interpolated(text, model),
        IBinaryOperation { Type.Name: "String" } sum =>
            Texts(origin.At(sum.LeftOperand)).SelectMany(_ => Texts(origin.At(sum.RightOperand)), string.Concat),
        IInvocationOperation call => call.TargetMethod.Name switch
        {
            "Create" => Texts(origin.At(call.Arguments[^1].Value)),
            "ToString" => EnumNames(call.Instance?.Type),
            "ToLowerInvariant" => Texts(origin.At(call.Instance!)).Select(text => text.ToLowerInvariant()),
            "ToUpperInvariant" => Texts(origin.At(call.Instance!)).Select(text => text.ToUpperInvariant()),
            "ConvertName" when call.Instance is IPropertyReferenceOperation policy =>
                Texts(origin.At(call.Arguments[0].Value)).Select(
                    ((JsonNamingPolicy)typeof(JsonNamingPolicy).GetProperty(policy.Property.Name)!.GetValue(null)!)
                    .ConvertName),
            _ => [],
        },
        _ => [],
    });

    private List<JsonField> Written(Bound body, Stack<string> paths)
    {
        List<JsonField> fields = [];
        foreach (IInvocationOperation call in body.Operation.Descendants().OfType<IInvocationOperation>())
        {
            if (call.Instance?.Type?.Name == nameof(Utf8JsonWriter))
                fields.AddRange(WrittenBy(body, call, paths));
            else if (call.Arguments.Any(each => each.Value.Type?.Name == nameof(Utf8JsonWriter))
                && source.Enter(body.At(call)) is { } called)
                fields.AddRange(Written(called, paths));
        }

        return fields;
    }

    private IEnumerable<JsonField> WrittenBy(Bound body, IInvocationOperation call, Stack<string> paths)
    {
        string path = call.Arguments is [{ Parameter.Name: "propertyName" } name, ..]
            ? $"{paths.Peek()}.{Texts(body.At(name.Value)).Single()}"
            : paths.Peek();
        switch (call.TargetMethod.Name)
        {
            case "WriteStartObject":
                paths.Push(path);
                return [new(path, "object")];
            case "WriteStartArray":
                paths.Push($"{path}[]");
                return [new(path, "array")];
            case "WriteEndObject" or "WriteEndArray":
                paths.Pop();
                return [];
            case "WriteString" or "WriteBase64String":
                IEnumerable<string> texts = Texts(body.At(call.Arguments[1].Value));
                return [new(path, "string"), .. texts.Select(text => new JsonField(path, $"= {text}"))];
            case "WriteNumber" or "WriteBoolean":
                return Describe(body.At(call.Arguments[1].Value), path);
            case "WritePropertyName":
                return [new(path, "any")];
            case "WriteRawValue" or "Flush":
                return [];
            default:
                throw new InvalidOperationException($"Teach JsonFields to read {Locate(call.Syntax)}");
        }
    }
}
