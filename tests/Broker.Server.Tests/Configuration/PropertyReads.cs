using System.Reflection;
using System.Reflection.Emit;

namespace Broker.Server.Tests.Configuration;

/// <summary>Finds the property getters that compiled code calls.</summary>
internal static class PropertyReads
{
    private const BindingFlags Declared = BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Static
        | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Dictionary<short, OpCode> Codes = typeof(OpCodes).GetFields()
        .Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    /// <summary>Names as <c>Type.Property</c>. Printing, validating or declaring a value is not reading it.</summary>
    public static HashSet<string> In(IEnumerable<Type> types) =>
    [
        .. types.SelectMany(type => type.GetMembers(Declared).OfType<MethodBase>())
            .Where(method => method.Name is not ("PrintMembers" or "Deconstruct" or "Validate"))
            .Where(method => method.DeclaringType!.DeclaringType?.Name.EndsWith("Settings", StringComparison.Ordinal)
                != true || !method.Name.StartsWith("<.cctor>", StringComparison.Ordinal))
            .SelectMany(Calls)
            .Where(called => called.Name.StartsWith("get_", StringComparison.Ordinal))
            .Select(getter => $"{getter.DeclaringType!.Name}.{getter.Name["get_".Length..]}"),
    ];

    private static IEnumerable<MethodBase> Calls(MethodBase method)
    {
        byte[] body = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (int at = 0; at < body.Length;)
        {
            OpCode code = Codes[body[at] == 0xFE ? unchecked((short)(0xFE00 | body[at + 1])) : body[at]];
            at += code.Size;
            if (code.OperandType == OperandType.InlineMethod)
            {
                yield return method.Module.ResolveMethod(
                    BitConverter.ToInt32(body, at),
                    method.DeclaringType!.GetGenericArguments(),
                    method.IsGenericMethod ? method.GetGenericArguments() : null)!;
            }

            at += code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(body, at)),
                _ => 4,
            };
        }
    }
}
