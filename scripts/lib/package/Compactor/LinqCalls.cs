using Mono.Cecil;

namespace Compactor;

/// <summary>Redirects each LINQ call for which <see cref="CompactLinq"/> has a method of the same signature.</summary>
internal static class LinqCalls
{
    private static readonly TypeDefinition Operators =
        ModuleDefinition.ReadModule(typeof(CompactLinq).Assembly.Location).GetType(typeof(CompactLinq).FullName);

    private static readonly HashSet<string> Signatures =
        [.. Operators.Methods.Where(method => method.IsPublic).Select(SignatureOf)];

    /// <returns>The number of calls.</returns>
    public static int Redirect(ModuleDefinition module)
    {
        MethodReference[] calls =
        [
            .. module.GetTypes().SelectMany(type => type.Methods).Where(method => method.HasBody)
                .SelectMany(method => method.Body.Instructions)
                .Select(instruction => (instruction.Operand as GenericInstanceMethod)?.ElementMethod)
                .OfType<MethodReference>()
                .Where(HasReplacement),
        ];
        foreach (MethodReference call in calls)
            call.DeclaringType = module.ImportReference(Operators);
        return calls.Length;
    }

    private static bool HasReplacement(MethodReference method) =>
        method.DeclaringType is { Namespace: "System.Linq", Name: "Enumerable" or "ImmutableArrayExtensions" }
        && Signatures.Contains(SignatureOf(method));

    private static string SignatureOf(MethodReference method) =>
        $"{NameOf(method.ReturnType)} {method.Name}`{method.GenericParameters.Count}"
        + $"({string.Join(',', method.Parameters.Select(parameter => NameOf(parameter.ParameterType)))})";

    // A definition names its type parameters, but a reference only numbers them.
    private static string NameOf(TypeReference type) => type switch
    {
        GenericParameter parameter => $"!!{parameter.Position}",
        GenericInstanceType generic =>
            $"{generic.ElementType.FullName}<{string.Join(',', generic.GenericArguments.Select(NameOf))}>",
        ArrayType array => $"{NameOf(array.ElementType)}[]",
        _ => type.FullName,
    };
}
