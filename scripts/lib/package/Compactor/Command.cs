using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Compactor;

/// <summary>
/// Writes copies of assemblies for which the Native AOT compiler generates fewer generic instantiations.
/// docs/decisions/0120-executable-size.md explains why.
/// </summary>
internal static class Command
{
    /// <returns>How many LINQ calls were redirected, and how many state machines were boxed.</returns>
    public static (int Calls, int Machines) Rewrite(
        string assembly, string output, IAssemblyResolver resolver, Func<MethodDefinition, bool> isCold)
    {
        using ModuleDefinition module = ModuleDefinition.ReadModule(assembly, new ReaderParameters
        {
            AssemblyResolver = resolver,
            SymbolReaderProvider = new DefaultSymbolReaderProvider(throwIfNoSymbol: false),
        });
        (int, int) counts = (LinqCalls.Redirect(module), StateMachines.Box(module, isCold));
        module.Write(output, new WriterParameters { WriteSymbols = module.HasSymbols });
        return counts;
    }

    private static int Main(string[] arguments)
    {
        if (arguments is not [string output])
        {
            Console.Error.WriteLine("usage: Compactor FOLDER, which contains assemblies.txt and references.txt");
            return 2;
        }

        using var resolver = new DefaultAssemblyResolver();
        Array.ForEach(resolver.GetSearchDirectories(), resolver.RemoveSearchDirectory);
        string[] references = File.ReadAllLines(Path.Combine(output, "references.txt"));
        foreach (string? folder in references.Select(Path.GetDirectoryName).Distinct())
            resolver.AddSearchDirectory(folder);

        foreach (string assembly in File.ReadLines(Path.Combine(output, "assemblies.txt")))
        {
            string name = Path.GetFileName(assembly);
            (int calls, int machines) = Rewrite(assembly, Path.Combine(output, name), resolver, StateMachines.IsCold);
            Console.WriteLine($"{name}: {calls} LINQ calls redirected, {machines} state machines boxed");
        }

        return 0;
    }
}
