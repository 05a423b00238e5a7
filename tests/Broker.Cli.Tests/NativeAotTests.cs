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
            if (IsUnsafe(member) || IsUnsafe(member.DeclaringType!))
                yield return $"{assembly.GetName().Name}: {member.DeclaringType!.Name}.{member.Name}";
        }
    }

    private static bool IsUnsafe(MemberInfo member) =>
        member.IsDefined(typeof(RequiresDynamicCodeAttribute))
        || member.IsDefined(typeof(RequiresUnreferencedCodeAttribute));
}
