using System.Reflection;
using Broker.Cli.Tests.Contracts;
using Broker.Client;
using Xunit;

namespace Broker.Documented.Tests;

/// <summary>Each package's <c>api.txt</c> shows a change of its public API in review. It forbids no change.</summary>
public sealed class ApiFileTests
{
    private const string Command = "BROKER_RECORD_CONTRACTS=1 scripts/test --suite Documented --filter ApiFileTests";

    private static IEnumerable<string> Libraries =>
        from folder in Directory.GetDirectories(Path.Combine(Checkout.Root, "src"))
        let name = Path.GetFileName(folder)
        where File.Exists(Path.Combine(AppContext.BaseDirectory, $"{name}.dll"))
        select name;

    private static IEnumerable<Type> SdkTypes =>
        Libraries.Where(name => name is "Broker.Protocol" || name.StartsWith("Broker.Client", StringComparison.Ordinal))
            .SelectMany(name => Assembly.Load(name).GetExportedTypes());

    [Fact]
    public void The_files_list_the_public_types_and_members()
    {
        Assert.Contains("Broker.Client", Libraries);
        List<string> outdated = [];
        foreach (string library in Libraries)
        {
            string path = Path.Combine(Checkout.Root, "src", library, "api.txt");
            string api = ApiFile.Of(library);
            if (api == (File.Exists(path) ? File.ReadAllText(path) : ""))
                continue;

            if (Environment.GetEnvironmentVariable("BROKER_RECORD_CONTRACTS") != "1")
                outdated.Add(library);
            else if (api.Length > 0)
                File.WriteAllText(path, api);
            else
                File.Delete(path);
        }

        Assert.True(
            outdated.Count == 0,
            $"The public API of {string.Join(", ", outdated)} has changed. If users need the change, run: {Command}");
    }

    [Fact]
    public void Applications_can_implement_every_interface() => Assert.Empty(
        from type in SdkTypes.Where(type => type.IsInterface)
        from method in type.GetMethods(BindingFlags.Instance | BindingFlags.NonPublic)
        where method.IsAssembly || method.IsFamilyAndAssembly
        select $"{type.Name}.{method.Name}");

    [Fact]
    public void The_exceptions_have_one_base_type() => Assert.Empty(
        from type in SdkTypes
        where type.IsAssignableTo(typeof(Exception)) && !type.IsAssignableTo(typeof(BrokerException))
        select type.Name);
}
