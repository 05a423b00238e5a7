using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text.Json;
using Xunit;

namespace Broker.Cli.Tests;

/// <summary>Finds calls that fail in the native executable, without the minutes that compiling it takes.</summary>
public sealed class NativeAotTests
{
    private static readonly string[] Allowed =
    [
        // The SDK's reflection JSON overload carries the attributes itself, so its callers are reported.
        "Broker.Client: JsonSerializerOptions.MakeReadOnly",
        "Broker.Client: JsonSerializerOptions.get_Web",

        // The native compiler resolves constant type names.
        "Broker.MetadataQuorum: Type.GetType",
    ];

    [Fact]
    public void The_product_calls_no_method_that_needs_dynamic_or_untrimmed_code()
    {
        IEnumerable<Assembly> product = Directory.GetFiles(AppContext.BaseDirectory, "?roker*.dll")
            .Where(path => !path.EndsWith(".Tests.dll", StringComparison.Ordinal)).Select(Assembly.LoadFrom);

        string[] calls = [.. product.SelectMany(UnsafeCalls).Except(Allowed)];
        Assert.True(calls.Length == 0, "Not supported under Native AOT:\n" + string.Join('\n', calls));
    }

    [Fact]
    public void Reflection_json_is_detected()
    {
        _ = JsonSerializer.Serialize(new { Id = 1 });
        Assert.Contains("Broker.Cli.Tests: JsonSerializer.Serialize", UnsafeCalls(GetType().Assembly));
    }

    private static IEnumerable<string> UnsafeCalls(Assembly assembly)
    {
        using var file = new PEReader(File.OpenRead(assembly.Location));
        MetadataReader metadata = file.GetMetadataReader();
        foreach (MemberReferenceHandle handle in metadata.MemberReferences)
        {
            // Members of generic types cannot be resolved without their caller's type arguments.
            if (metadata.GetMemberReference(handle).Parent.Kind != HandleKind.TypeReference)
                continue;
            MemberInfo member = assembly.ManifestModule.ResolveMember(MetadataTokens.GetToken(handle))!;
            if ((IsUnsafe(member) || IsUnsafe(member.DeclaringType!)) && !IsOnlyInGeneratedRoutes(file, handle))
                yield return $"{assembly.GetName().Name}: {member.DeclaringType!.Name}.{member.Name}";
        }
    }

    /// <summary>
    /// ASP.NET Core's route generator for Native AOT emits a JSON fallback that uses the registered serializer
    /// contexts. The same call from any other method is still reported.
    /// </summary>
    private static bool IsOnlyInGeneratedRoutes(PEReader file, EntityHandle member)
    {
        MetadataReader metadata = file.GetMetadataReader();
        byte[][] tokens =
        [
            .. Enumerable.Range(1, metadata.GetTableRowCount(TableIndex.MethodSpec))
                .Select(MetadataTokens.MethodSpecificationHandle)
                .Where(generic => metadata.GetMethodSpecification(generic).Method == member)
                .Select(generic => (EntityHandle)generic).Append(member)
                .Select(handle => BitConverter.GetBytes(MetadataTokens.GetToken(handle))),
        ];
        IEnumerable<string> callers =
            from method in metadata.MethodDefinitions.Select(handle => metadata.GetMethodDefinition(handle))
            where method.RelativeVirtualAddress != 0
            let code = file.GetMethodBody(method.RelativeVirtualAddress).GetILBytes()
            where tokens.Any(token => code.AsSpan().IndexOf(token) >= 0)
            let type = metadata.GetTypeDefinition(method.GetDeclaringType())
            select $"{metadata.GetString(type.Namespace)} {metadata.GetString(method.Name)}";
        return callers.ToArray() is ["Microsoft.AspNetCore.Http.Generated WriteJsonResponseAsync"];
    }

    private static bool IsUnsafe(MemberInfo member) =>
        member.IsDefined(typeof(RequiresDynamicCodeAttribute))
        || member.IsDefined(typeof(RequiresUnreferencedCodeAttribute));
}
