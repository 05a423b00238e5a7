using System.Collections.Concurrent;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using BindingFlags = System.Reflection.BindingFlags;

namespace Broker.Interleaving.Rewriting;

/// <summary>Recreates the process-wide object pools before each run, so that a seed replays on its own.</summary>
public static class StaticPools
{
    private const string Initializer = "<Initialize>";
    private const BindingFlags Private = BindingFlags.Static | BindingFlags.NonPublic;

    private static readonly ConcurrentQueue<Type> Owners = new();

    /// <summary>The new type initializer of a pool's owner calls this.</summary>
    public static void Register(RuntimeTypeHandle handle)
    {
        Type owner = Type.GetTypeFromHandle(handle)!;
        owner.GetMethod(Initializer, Private)!.Invoke(null, null);
        Owners.Enqueue(owner);
    }

    internal static void Reset()
    {
        foreach (Type owner in Owners)
        {
            foreach (var field in owner.GetFields(Private).Where(each => !each.IsLiteral))
                field.SetValue(null, null);
            owner.GetMethod(Initializer, Private)!.Invoke(null, null);
        }
    }

    /// <summary>Turns the type initializer of each pool's owner into a method that can run again.</summary>
    internal static void Rewrite(ModuleDefinition module)
    {
        foreach (TypeDefinition type in module.GetTypes().Where(OwnsPool))
        {
            MethodDefinition original = type.GetStaticConstructor();
            var replacement = new MethodDefinition(original.Name, original.Attributes, original.ReturnType);
            (original.Name, original.IsSpecialName, original.IsRuntimeSpecialName) = (Initializer, false, false);
            type.Methods.Add(replacement);
            foreach (FieldDefinition field in type.Fields)
                field.IsInitOnly &= !field.IsStatic;

            TypeReference self =
                type.HasGenericParameters ? type.MakeGenericInstanceType([.. type.GenericParameters]) : type;
            ILProcessor code = replacement.Body.GetILProcessor();
            code.Emit(OpCodes.Ldtoken, self);
            code.Emit(OpCodes.Call, module.ImportReference(typeof(StaticPools).GetMethod(nameof(Register))));
            code.Emit(OpCodes.Ret);
        }
    }

    private static bool OwnsPool(TypeDefinition type) => type.GetStaticConstructor() is not null
        && (type.Name == "BufferPool"
            || type.Fields.Any(each => each.IsStatic && each.FieldType.Name == "StripedPool`1"));
}
