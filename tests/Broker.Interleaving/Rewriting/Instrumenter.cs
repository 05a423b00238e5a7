using System.Reflection;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;

namespace Broker.Interleaving.Rewriting;

/// <summary>
/// Inserts <see cref="Hooks"/> before each use of a mutable field, a collection or a threading API, and redirects
/// calls that have <see cref="Substitutes"/>.
/// </summary>
internal sealed class Instrumenter(ModuleDefinition module)
{
    private static readonly HashSet<string> Collections =
    [
        "List`1", "Dictionary`2", "HashSet`1", "Queue`1", "Stack`1", "LinkedList`1", "SortedSet`1",
        "SortedDictionary`2", "SortedList`2", "PriorityQueue`2", "OrderedDictionary`2",
    ];

    private static readonly string[] Writes =
    [
        "Add", "TryAdd", "Remove", "Clear", "Insert", "set_", "Enqueue", "Dequeue", "TryDequeue", "Push", "Pop",
        "TryPop", "Sort", "UnionWith", "ExceptWith", "IntersectWith", "TrimExcess", "EnsureCapacity",
    ];

    private readonly Dictionary<string, MethodReference> _hooks = typeof(Hooks)
        .GetMethods(BindingFlags.Public | BindingFlags.Static)
        .ToDictionary(method => method.Name, method => module.ImportReference(method));

    private readonly ILookup<(string, string), MethodReference> _substitutes = typeof(Substitutes)
        .GetMethods(BindingFlags.Public | BindingFlags.Static)
        .ToLookup(
            method => (method.GetCustomAttribute<ReplacesAttribute>()!.Type.Name, method.Name),
            method => module.ImportReference(method));

    private readonly List<Instruction> _before = [];
    private readonly List<Instruction> _after = [];

    public void Rewrite()
    {
        foreach (MethodDefinition method in module.GetTypes().SelectMany(type => type.Methods))
        {
            if (method.HasBody)
                Rewrite(method);
        }
    }

    private void Rewrite(MethodDefinition method)
    {
        var code = method.Body.Instructions;
        string name = SourceName(method);
        bool isInitializer = method.Name == ".cctor";
        List<Instruction> output = isInitializer ? [Hook(nameof(Hooks.BeginAtomic))] : [];
        for (int i = 0; i < code.Count; i++)
        {
            int start = i;
            while (code[i].OpCode.OpCodeType == OpCodeType.Prefix)
                i++;

            Instruction first = code[start], instruction = code[i];
            if (instruction.Operand is FieldReference field && !method.IsConstructor)
                InstrumentField(name, instruction, field);
            else if (instruction.OpCode.FlowControl == FlowControl.Call && instruction.Operand is MethodReference)
                InstrumentCall(method, name, instruction, constrained: first.Operand as TypeReference);
            else if (isInitializer && instruction.OpCode == OpCodes.Ret)
                _before.Add(Hook(nameof(Hooks.EndAtomic)));

            output.Add(first);
            if (_before.Count > 0)
            {
                // Branches and handlers refer to the first instruction, so it stays in front as a no-op.
                var moved = Instruction.Create(OpCodes.Nop);
                (moved.OpCode, moved.Operand) = (first.OpCode, first.Operand);
                (first.OpCode, first.Operand) = (OpCodes.Nop, null);
                output.AddRange(_before);
                output.Add(moved);
            }

            while (start < i)
                output.Add(code[++start]);
            output.AddRange(_after);
            _before.Clear();
            _after.Clear();
        }

        // Stack traces need only the line numbers.
        method.DebugInformation.Scope = null;
        method.CustomDebugInformations.Clear();
        if (output.Count == code.Count)
            return;

        method.Body.SimplifyMacros();
        code.Clear();
        output.ForEach(code.Add);
    }

    private void InstrumentField(string method, Instruction instruction, FieldReference field)
    {
        TypeReference owner = field.DeclaringType;
        if (owner.IsValueType || !InstrumentedAssemblies.Includes(owner.Scope.Name))
            return;

        // The compiler's static caches fill on first use, which would make a schedule depend on earlier runs.
        if (field.Resolve() is not { IsInitOnly: false } found || (found.IsStatic && owner.Name[0] == '<'))
            return;

        var site = new Site(method, field.Name, IsSynchronization: field.FieldType.IsRequiredModifier);
        Emit(_before, nameof(Hooks.Step), site);
        if (instruction.OpCode == OpCodes.Ldfld && IsBoolean(field.FieldType))
            Emit(_after, nameof(Hooks.Check), site);
    }

    private void InstrumentCall(MethodDefinition caller, string method, Instruction call, TypeReference? constrained)
    {
        var callee = (MethodReference)call.Operand;
        TypeReference owner = constrained ?? callee.DeclaringType;
        string space = (owner.DeclaringType ?? owner).Namespace;
        var site = new Site(method, callee.Name, IsSynchronization: true);
        if (call.OpCode == OpCodes.Newobj)
        {
            Substitute(call, "New");
        }
        else if (callee.Name == "get_UsesPortableIo")
        {
            // The portable code waits on monitors. The Linux code would block in the kernel.
            (call.OpCode, call.Operand) = (OpCodes.Ldc_I4_1, null);
        }
        else if (space.StartsWith("Broker.", StringComparison.Ordinal))
        {
            if (IsBoolean(callee.ReturnType))
                Emit(_after, nameof(Hooks.Check), site);
        }
        else if (callee.Name is "ConfigureAwait" or "UnsafeQueueUserWorkItem" or "QueueUserWorkItem")
        {
            // Sets continueOnCapturedContext or preferLocal, either of which keeps the work in the scheduler.
            if (callee.Parameters[^1].ParameterType.Name is nameof(Boolean) or nameof(ConfigureAwaitOptions))
                _before.AddRange([Instruction.Create(OpCodes.Ldc_I4_1), Instruction.Create(OpCodes.Or)]);
        }
        else if (space == "System.Collections.Generic" && Collections.Contains(owner.Name))
        {
            if (callee.HasThis && !callee.IsGenericInstance && constrained is null && !callee.Name.StartsWith('.'))
                InstrumentCollection(caller, callee, site with { IsSynchronization = false });
        }
        else if (owner.Name == "Lazy`1")
        {
            _before.Add(Hook(nameof(Hooks.BeginAtomic)));
            _after.Add(Hook(nameof(Hooks.EndAtomic)));
        }
        else
        {
            bool isDisposal = callee is { Name: "Dispose" or "DisposeAsync", HasParameters: false };
            if (space.StartsWith("System.Threading", StringComparison.Ordinal)
                || space == "System.Collections.Concurrent" || owner.Name is nameof(IDisposable) or "TimeProvider")
            {
                // A thread that is unwound at a step must not skip the release of its lock.
                bool isUnlock = owner.Name == nameof(Lock.Scope) || callee.Name == nameof(Lock.Exit);
                Emit(isUnlock ? _after : _before, nameof(Hooks.Step), site);
            }

            if (isDisposal && owner.Name == nameof(CancellationTokenRegistration))
                _before.AddRange([Instruction.Create(OpCodes.Dup), Hook(nameof(Hooks.Unregistering))]);
            else if (isDisposal && owner.Name is nameof(IDisposable) or nameof(CancellationTokenSource))
                _before.AddRange([Instruction.Create(OpCodes.Dup), Hook(nameof(Hooks.Disposing))]);
            else if (constrained is null)
                Substitute(call, callee.Name.Replace("get_", "Get", StringComparison.Ordinal));
        }
    }

    private void InstrumentCollection(MethodDefinition caller, MethodReference callee, Site site)
    {
        // Reading the count without a lock is harmless in itself.
        if (callee.Name == "get_Count")
        {
            Emit(_before, nameof(Hooks.Step), site);
            return;
        }

        // The collection is below the arguments on the stack.
        var owner = (GenericInstanceType)callee.DeclaringType;
        var saved = callee.Parameters.Select(each => new VariableDefinition(Bind(each.ParameterType, owner))).ToList();
        saved.ForEach(caller.Body.Variables.Add);
        _before.AddRange(saved.Select(each => Instruction.Create(OpCodes.Stloc, each)).Reverse());
        bool isWrite = Writes.Any(prefix => callee.Name.StartsWith(prefix, StringComparison.Ordinal));
        _before.AddRange([Instruction.Create(OpCodes.Dup), Instruction.Create(OpCodes.Ldc_I4, isWrite ? 1 : 0)]);
        Emit(_before, nameof(Hooks.Access), site);
        _before.AddRange(saved.Select(each => Instruction.Create(OpCodes.Ldloc, each)));
    }

    private void Substitute(Instruction call, string name)
    {
        var callee = (MethodReference)call.Operand;
        int receivers = callee.HasThis && call.OpCode != OpCodes.Newobj ? 1 : 0;
        foreach (MethodReference substitute in _substitutes[(callee.DeclaringType.Name, name)])
        {
            if (callee.DeclaringType.FullName.StartsWith("System.", StringComparison.Ordinal)
                && Signature(substitute).Skip(receivers).SequenceEqual(Signature(callee)))
                (call.OpCode, call.Operand) = (OpCodes.Call, substitute);
        }

        static IEnumerable<string> Signature(MethodReference of) => of.Parameters.Select(p => p.ParameterType.Name);
    }

    private void Emit(List<Instruction> target, string hook, Site site) =>
        target.AddRange([Instruction.Create(OpCodes.Ldc_I4, site.Register()), Hook(hook)]);

    private Instruction Hook(string name) => Instruction.Create(OpCodes.Call, _hooks[name]);

    private static bool IsBoolean(TypeReference type) =>
        (type is RequiredModifierType modified ? modified.ElementType : type).MetadataType == MetadataType.Boolean;

    private static TypeReference Bind(TypeReference type, GenericInstanceType owner) => type switch
    {
        GenericParameter parameter => owner.GenericArguments[parameter.Position],
        ByReferenceType reference => Bind(reference.ElementType, owner).MakeByReferenceType(),
        ArrayType array => Bind(array.ElementType, owner).MakeArrayType(),
        GenericInstanceType generic =>
            generic.ElementType.MakeGenericInstanceType([.. generic.GenericArguments.Select(of => Bind(of, owner))]),
        _ => type,
    };

    /// <summary>Names lambdas and state machines after the method that contains them in the source.</summary>
    private static string SourceName(MethodDefinition method)
    {
        string name = method.Name;
        TypeDefinition type = method.DeclaringType;
        for (; type.IsNested && type.Name[0] == '<'; type = type.DeclaringType)
            name = type.Name[1] == '>' ? name : type.Name;
        name = name[0] == '<' ? name.TrimStart('<').Split('>')[0] : name;
        return $"{type.Name.Split('`')[0]}.{name.Split('.')[^1]}";
    }
}
