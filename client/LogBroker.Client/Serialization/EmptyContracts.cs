using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace LogBroker.Client;

/// <summary>
/// Refuses JSON contracts that write an object as <c>{}</c> although it has data, as that of a tuple does. A declared type is refused when
/// the serializer is created. Where only the value's own type can tell, as for <see cref="object"/>, the value is refused when it is
/// written. Thread-safe.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Generated contracts keep their public members; others may be missed.")]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Generated contracts keep their public members; others may be missed.")]
internal static class EmptyContracts
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>The copies of options that check values, because each copy builds its contracts again.</summary>
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> CheckingOptions = [];

    /// <summary>Returns the contract to write with, which gives the same bytes.</summary>
    /// <exception cref="NotSupportedException">The contract drops all data of a type, at any depth.</exception>
    public static JsonTypeInfo Checked(JsonTypeInfo contract)
    {
        Dictionary<Type, JsonTypeInfo> reachable = [];
        AddReachable(contract, reachable);
        JsonTypeInfo[] empty = [.. reachable.Values.Where(IsEmpty)];
        if (Array.Find(empty, static e => !e.Type.IsAbstract && e.PolymorphismOptions is null && HasData(e.Type)) is { } dropped)
        {
            throw Refusal(dropped.Type, dropped.Type);
        }

        bool dependsOnValues = empty.Any(NeedsCheckOfValues) || reachable.ContainsKey(typeof(object));

        // A contract that was built by hand cannot be resolved again from a copy of its options.
        bool isResolved = contract.Options.TryGetTypeInfo(contract.Type, out JsonTypeInfo? resolved) && resolved == contract;
        return dependsOnValues && isResolved ? CheckingOptions.GetValue(contract.Options, WithChecks).GetTypeInfo(contract.Type) : contract;
    }

    private static void AddReachable(JsonTypeInfo contract, Dictionary<Type, JsonTypeInfo> reachable)
    {
        if (!reachable.TryAdd(contract.Type, contract))
        {
            return;
        }

        List<Type> parts =
            [.. contract.Properties.Where(static p => p is { Get: not null, CustomConverter: null }).Select(static p => p.PropertyType)];
        parts.AddRange(contract.PolymorphismOptions?.DerivedTypes.Select(static derived => derived.DerivedType) ?? []);
        if (contract is { Kind: not JsonTypeInfoKind.None, ElementType: { } element })
        {
            parts.Add(element);
        }

        foreach (Type part in parts)
        {
            if (contract.Options.TryGetTypeInfo(part, out JsonTypeInfo? ofPart))
            {
                AddReachable(ofPart, reachable);
            }
        }
    }

    /// <summary>The type's members count too, because a contract that was generated for serialization only does not list them.</summary>
    private static bool IsEmpty(JsonTypeInfo contract) =>
        contract is { Kind: JsonTypeInfoKind.Object, ElementType: null }
        && contract.Properties.All(static property => property.Get is null)
        && !contract.Type.GetProperties(Members).Any(p => IsWritten(p, p.GetMethod is { IsPublic: true } && p.GetIndexParameters() is []))
        && !contract.Type.GetFields(Members).Any(f => IsWritten(f, f.IsPublic && contract.Options.IncludeFields));

    private static bool IsWritten(MemberInfo member, bool isByDefault) =>
        !IsIgnored(member) && (isByDefault || member.IsDefined(typeof(JsonIncludeAttribute)));

    private static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always };

    /// <summary>If the type ignores a property, its private fields may hold that property, so only public ones count.</summary>
    private static bool HasData(Type type)
    {
        bool ignoresProperty = type.GetProperties(Members).Any(IsIgnored);
        bool hasWrittenProperty = type.GetProperties(Members).Any(static p => IsWritten(p, p.GetMethod is { IsPublic: true }));
        for (Type? declaring = type; declaring is not null; declaring = declaring.BaseType)
        {
            if (declaring.GetFields(Members).Any(f => !IsIgnored(f) && (f.IsPublic || hasWrittenProperty || !ignoresProperty)))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// True if a value may have data. A class without a known constructor may have been generated for serialization only, and such a
    /// contract fails once it has a callback.
    /// </summary>
    private static bool NeedsCheckOfValues(JsonTypeInfo empty) =>
        empty.Type.IsAbstract || HasData(empty.Type) || empty is { Type.IsSealed: false, ConstructorAttributeProvider: not null };

    private static JsonSerializerOptions WithChecks(JsonSerializerOptions options)
    {
        var checking = new JsonSerializerOptions(options) { TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(CheckValues) };
        checking.MakeReadOnly();
        return checking;
    }

    private static void CheckValues(JsonTypeInfo contract)
    {
        if (!IsEmpty(contract) || !NeedsCheckOfValues(contract))
        {
            return;
        }

        var hasData = new ConcurrentDictionary<Type, bool>();
        contract.OnSerializing += value =>
        {
            if (hasData.GetOrAdd(value.GetType(), HasData))
            {
                throw Refusal(value.GetType(), contract.Type);
            }
        };
    }

    private static NotSupportedException Refusal(Type own, Type declared) => new(
        own == declared
            ? $"JSON would drop all data of {own} and write it as {{}}, because it has no public property; use a record, "
                + "set IncludeFields in the JSON options if it has public fields as a tuple does, or mark members with [JsonInclude]"
            : $"JSON would drop all data of {own} and write it as {{}}, because it is declared as {declared}, which has no public "
                + $"property; declare its own type, or add [JsonDerivedType] to {declared.Name}, and for fields set IncludeFields");
}
