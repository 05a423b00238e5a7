using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using MessagePack;

namespace Broker.Client.Serialization;

/// <summary>Finds the classes that lose data if they are serialized as their declared type. Thread-safe.</summary>
internal sealed class Subclasses(Func<MemberInfo, bool> isSerialized)
{
    private const BindingFlags Own =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private readonly ConcurrentDictionary<(Type Declared, Type Actual), bool> _known = [];

    public static Subclasses ForJson() => new(member =>
        (IsPublic(member) || member.IsDefined(typeof(JsonIncludeAttribute)))
        && member.GetCustomAttribute<JsonIgnoreAttribute>() is not { Condition: JsonIgnoreCondition.Always });

    public static Subclasses ForMessagePack() => new(member =>
        (IsPublic(member) || member.IsDefined(typeof(KeyAttribute)) || member.IsDefined(typeof(DataMemberAttribute)))
        && !member.IsDefined(typeof(IgnoreMemberAttribute)) && !member.IsDefined(typeof(IgnoreDataMemberAttribute)));

    /// <summary>Under Native AOT, it sees only the members whose reflection metadata was kept.</summary>
    public bool AddsData(Type declared, Type actual) => declared != actual
        && _known.GetOrAdd((declared, actual), static (key, self) => self.Inspect(key.Declared, key.Actual), this);

    /// <summary>False for a delegate, and for a get-only property without a field of its name.</summary>
    private static bool HoldsData(MemberInfo member, FieldInfo[] fields) => member switch
    {
        PropertyInfo property => !property.PropertyType.IsAssignableTo(typeof(Delegate)) && fields.Any(
            each => property.CanWrite || each.Name.Contains(property.Name, StringComparison.OrdinalIgnoreCase)),
        _ => !((FieldInfo)member).FieldType.IsAssignableTo(typeof(Delegate)),
    };

    private static bool IsPublic(MemberInfo member) =>
        member is FieldInfo { IsPublic: true } or PropertyInfo { GetMethod.IsPublic: true };

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A member that was trimmed holds no data.")]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "A member that was trimmed holds no data.")]
    private bool Inspect(Type declared, Type actual)
    {
        // A mock or proxy of an interface, whose base class belongs to its library.
        if (actual.Assembly.IsDynamic && !declared.IsAssignableFrom(actual.BaseType))
            return false;
        Type[] contracts = declared.IsInterface ? [declared, .. declared.GetInterfaces()] : [declared];
        HashSet<string> written = [.. contracts.SelectMany(type => type.GetProperties()).Select(each => each.Name)];
        List<MemberInfo> added = [];
        for (Type? type = actual; type is not null && type != declared; type = type.BaseType)
        {
            // The members of a generated proxy, such as Entity Framework's, are not the application's data.
            if (!type.Assembly.IsDynamic)
                added.AddRange([.. type.GetFields(Own), .. type.GetProperties(Own)]);
        }

        FieldInfo[] fields = [.. added.OfType<FieldInfo>()];
        return added.Exists(each => isSerialized(each) && !written.Contains(each.Name) && HoldsData(each, fields));
    }
}
