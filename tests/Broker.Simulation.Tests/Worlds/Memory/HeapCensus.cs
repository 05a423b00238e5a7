using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Broker.Simulation.Tests.Worlds.Memory;

/// <summary>
/// The objects that are reachable from some roots. Unlike the garbage collector's figures, it covers one of several
/// brokers in a process, and can name the fields that keep an object alive.
/// </summary>
internal sealed class HeapCensus
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private const int HeaderBytes = 16;
    private const string Registrations = "CancellationToken registrations";

    private static readonly ConcurrentDictionary<FieldInfo, string> Names = [];

    private readonly Dictionary<object, Reference?> _found = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<Type, Layout> _layouts = [];
    private readonly Queue<object> _unvisited = new();
    private readonly Predicate<object> _isOutside;

    /// <param name="isOutside">These objects are neither counted nor followed.</param>
    public HeapCensus(IEnumerable<object> roots, Predicate<object> isOutside)
    {
        _isOutside = isOutside;
        foreach (object root in roots)
            Add(root, null);
        while (_unvisited.TryDequeue(out object? next))
            Visit(next, _found[next]);
    }

    /// <summary>Each object's estimated size, and the project's last field on the shortest path to it.</summary>
    public IEnumerable<(string Field, long Bytes)> Sizes =>
        _found.Select(each => (each.Value?.Name ?? "roots", BytesOf(each.Key)));

    /// <summary>For each object that a field holds, the project's fields from a root to it.</summary>
    public IEnumerable<string> PathsTo(string field) =>
        _found.Values.Where(each => each?.Name == field).Select(each => $"{each}");

    // The compiler calls the field of a property or parameter <Name>Suffix.
    private static string NameOf(FieldInfo field) => Names.GetOrAdd(
        field, static each => $"{each.DeclaringType!.Name}.{each.Name.TrimStart('<').Split('>')[0]}");

    private static int SizeOf(Type type) => type.IsValueType ? RuntimeHelpers.SizeOf(type.TypeHandle) : IntPtr.Size;

    private void Add(object found, Reference? from)
    {
        if (found is not MemberInfo && !_isOutside(found) && _found.TryAdd(found, from))
            _unvisited.Enqueue(found);
    }

    private void Visit(object holder, Reference? from)
    {
        Type type = holder.GetType();
        if (holder is Array array && type.GetElementType() is { } element && HasReferences(element))
        {
            foreach (object? value in array)
                Follow(element, value, from);
        }

        // The registrations of a token are a linked list, which would be split among the fields that reach it.
        bool isOurs = type.Namespace?.StartsWith("Broker.", StringComparison.Ordinal) == true;
        if (type.DeclaringType == typeof(CancellationTokenSource) && from?.Name != Registrations)
            from = new Reference(Registrations, from);
        foreach (FieldInfo field in LayoutOf(type).References)
            Follow(field.FieldType, field.GetValue(holder), isOurs ? new Reference(NameOf(field), from) : from);
    }

    private void Follow(Type declared, object? value, Reference? from)
    {
        if (value is not null && declared.IsValueType)
            Visit(value, from);
        else if (value is not null)
            Add(value, from);
    }

    private bool HasReferences(Type type) => type is { IsPrimitive: false, IsPointer: false, IsFunctionPointer: false }
        && (!type.IsValueType || LayoutOf(type).References.Length > 0);

    private long BytesOf(object found) => HeaderBytes + found switch
    {
        string text => 2L * text.Length,
        Array array => array.LongLength * SizeOf(array.GetType().GetElementType()!),

        // Their arrays grow only when they double, so each element counts here too.
        IEnumerable when found.GetType() is { Namespace: "System.Collections.Generic", IsNested: false } type
            && type.GetProperty("Count")?.GetValue(found) is int count => LayoutOf(type).Bytes + count,
        _ => LayoutOf(found.GetType()).Bytes,
    };

    private Layout LayoutOf(Type type)
    {
        if (_layouts.TryGetValue(type, out Layout? known))
            return known;

        List<FieldInfo> fields = [];
        for (Type? each = type; each is not null; each = each.BaseType)
            fields.AddRange(each.GetFields(Declared));
        return _layouts[type] = new Layout(
            [.. fields.Where(field => HasReferences(field.FieldType))], fields.Sum(field => SizeOf(field.FieldType)));
    }

    private sealed record Layout(FieldInfo[] References, int Bytes);

    private sealed record Reference(string Name, Reference? From)
    {
        public override string ToString() => From is null ? Name : $"{From} > {Name}";
    }
}
