using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Broker.Interleaving.Rewriting;

/// <summary>Loads instrumented copies of the project's assemblies in memory, beside the originals.</summary>
internal sealed class InstrumentedAssemblies : AssemblyLoadContext
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly DefaultAssemblyResolver _resolver = new();

    private InstrumentedAssemblies() => _resolver.AddSearchDirectory(AppContext.BaseDirectory);

    public static InstrumentedAssemblies Instance { get; } = new();

    public static bool Includes(string assembly) =>
        assembly.StartsWith("Broker.", StringComparison.Ordinal) && assembly != "Broker.Interleaving";

    /// <summary>Returns the instrumented copy of a scenario, with a copy of the values that it captures.</summary>
    public Func<Run, Task> Copy(Func<Run, Task> scenario)
    {
        Type type = Copy(scenario.Method.DeclaringType!);
        MethodInfo method = type.GetMethod(scenario.Method.Name, Members | BindingFlags.Static, [typeof(Run)])!;
        if (scenario.Target is not { } captured)
            return method.CreateDelegate<Func<Run, Task>>();

        object target = RuntimeHelpers.GetUninitializedObject(type);
        foreach (FieldInfo field in type.GetFields(Members))
        {
            // The compiler caches nested lambdas in these.
            if (field.Name.StartsWith("<>9", StringComparison.Ordinal))
                continue;

            object? value = captured.GetType().GetField(field.Name, Members)!.GetValue(captured);
            if (value is Enum)
                value = Enum.ToObject(Copy(value.GetType()), value);
            else if (value is Delegate || (value is not null && !field.FieldType.IsInstanceOfType(value)))
                throw new ArgumentException($"The scenario captures '{field.Name}'. Create it inside the scenario.");
            field.SetValue(target, value);
        }

        return method.CreateDelegate<Func<Run, Task>>(target);
    }

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        string path = Path.Combine(AppContext.BaseDirectory, assemblyName.Name + ".dll");
        if (!Includes(assemblyName.Name!) || !File.Exists(path))
            return null;

        using var code = new MemoryStream();
        using var symbols = new MemoryStream();
        lock (_resolver)
        {
            var reading = new ReaderParameters
            {
                AssemblyResolver = _resolver,
                InMemory = true,
                SymbolReaderProvider = new DefaultSymbolReaderProvider(throwIfNoSymbol: false),
            };
            using var module = ModuleDefinition.ReadModule(path, reading);

            // scripts/test precompiles assemblies. Only their IL is copied.
            (module.Attributes, module.Architecture) = (ModuleAttributes.ILOnly, TargetArchitecture.I386);
            new Instrumenter(module).Rewrite();
            StaticPools.Rewrite(module);
            var format = new PortablePdbWriterProvider();
            module.Write(code, new WriterParameters { SymbolStream = symbols, SymbolWriterProvider = format });
        }

        return LoadFromStream(new MemoryStream(code.ToArray()), new MemoryStream(symbols.ToArray()));
    }

    private Type Copy(Type type) => LoadFromAssemblyName(type.Assembly.GetName()).GetType(type.FullName!, true)!;
}
