using System.Text;

namespace Broker.Client.Hosting;

/// <summary>
/// The header that follows <see cref="MessageTypes.Header"/>, and lists the value's class and its bases up to the
/// declared type, with their type arguments: <c>RushOrder;Order</c>, or <c>Envelope`1(Order)</c>. It is a separate
/// header because consumers of 1.1.0 expect the bare class name. It is stored, so the format must not change.
/// </summary>
internal static class MessageClasses
{
    public const string Header = "message-classes";

    public static string NameOf(Type type)
    {
        Type element = type;
        while (element.GetElementType() is { } inner)
            element = inner;
        return element.IsGenericType
            ? $"{type.Name}({string.Join(',', element.GenericTypeArguments.Select(NameOf))})"
            : type.Name;
    }

    public static string WithoutArguments(string name) => name.IndexOf('(') is >= 0 and var end ? name[..end] : name;

    public static byte[] Encode(Type actual, Type declared)
    {
        List<Type> types = [actual];
        if (declared != typeof(object) && !declared.IsValueType)
        {
            while (types[^1] != declared)
                types.Add(types[^1].BaseType is { } parent && declared.IsAssignableFrom(parent) ? parent : declared);
        }

        return Encoding.UTF8.GetBytes(string.Join(';', types.Select(NameOf)));
    }

    /// <summary>Empty if the header is missing, or if an older producer has replaced the message type since.</summary>
    public static string[] Read(IEnumerable<KeyValuePair<string, byte[]?>> headers) =>
        headers.LastOrDefault(each => each.Key is Header or MessageTypes.Header) is { Key: Header, Value: { } names }
            ? Encoding.UTF8.GetString(names).Split(';')
            : [];
}
