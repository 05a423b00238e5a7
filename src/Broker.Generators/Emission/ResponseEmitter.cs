using Broker.Generators.Model;

namespace Broker.Generators.Emission;

/// <summary>Emits the members through which a broker treats all responses alike.</summary>
internal static class ResponseEmitter
{
    public static void Emit(CodeText code, MessageSchema message)
    {
        if (message.Root.Fields.Any(field => field.Name == "ThrottleTimeMs"))
        {
            code.Line("void IResponse.SetThrottleTime(int milliseconds) => ThrottleTimeMs = milliseconds;");
            code.Line();
        }

        code.Open("void IResponse.ForEachError(global::System.Action<ErrorCode> action)");
        EmitErrors(code, message, message.Root, "this", 0);
        code.Close();
        code.Line();
    }

    private static void EmitErrors(CodeText code, MessageSchema message, StructSchema part, string owner, int depth)
    {
        foreach (FieldSchema field in part.Fields.Where(field => HasErrors(message, field)))
        {
            string value = $"{owner}.{field.Name}";
            if (field.Type.Kind == FieldKind.ErrorCode)
            {
                code.Line($"if ({value} != ErrorCode.None) action({value});");
                continue;
            }

            code.Open($"if ({value} is not null)");
            if (field.Type.IsArray)
                code.Open($"foreach (var item{depth} in {value})");
            EmitErrors(code, message, PartOf(message, field), field.Type.IsArray ? $"item{depth}" : value, depth + 1);
            if (field.Type.IsArray)
                code.Close();
            code.Close();
        }
    }

    private static bool HasErrors(MessageSchema message, FieldSchema field) => field.Type.Kind == FieldKind.Struct
        ? PartOf(message, field).Fields.Any(inner => HasErrors(message, inner))
        : field.Type is { Kind: FieldKind.ErrorCode, IsArray: false };

    private static StructSchema PartOf(MessageSchema message, FieldSchema field) =>
        message.Parts.First(part => part.Name == field.Type.StructName);
}
