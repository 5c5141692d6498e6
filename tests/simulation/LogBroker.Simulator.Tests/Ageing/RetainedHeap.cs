using System.Buffers;
using System.Diagnostics.Metrics;
using System.Reflection;
using System.Runtime.CompilerServices;
using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Adds up the objects that are reachable from a broker, so other tests in the process cannot change the result. An object of the broker
/// counts under its type, and a collection or a string under the field that holds it. Static fields are not followed.
/// </summary>
internal sealed class RetainedHeap
{
    private const int HeaderBytes = 16;
    private const int LengthBytes = 8;
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>Types that are not followed, because they refer to objects that the whole process shares.</summary>
    private static readonly Type[] Shared =
    [
        typeof(MemberInfo), typeof(Assembly), typeof(Thread), typeof(ExecutionContext), typeof(Meter), typeof(Instrument),
        typeof(ArrayPool<byte>), typeof(TaskScheduler),
    ];

    private static readonly Assembly[] Simulation = [typeof(SimDisk).Assembly, typeof(Clients).Assembly, typeof(Script).Assembly];

    private readonly Dictionary<Type, Layout> _layouts = [];
    private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);
    private readonly Queue<(object Object, Holder Holder)> _pending = new();

    public static Usage Of(string name, object root)
    {
        var heap = new RetainedHeap();
        var usage = new Usage(name, noise: 2_048);
        heap._pending.Enqueue((root, new Holder("", null)));
        heap._seen.Add(root);
        while (heap._pending.TryDequeue(out var next))
        {
            Layout layout = heap.LayoutOf(next.Object.GetType());
            if (!layout.IsOutside)
            {
                string part = layout.IsOwn ? next.Object.GetType().Name : next.Holder.Field;
                usage.Add(part, HeaderBytes + heap.Visit(next.Object, layout, next.Holder));
                usage.Paths[part] = next.Holder;
            }
        }

        return usage;
    }

    private static int SizeOf(Type type) => type.IsValueType ? RuntimeHelpers.SizeOf(type.TypeHandle) : IntPtr.Size;

    /// <summary>Follows the references of an object, and returns its size.</summary>
    private long Visit(object found, Layout layout, Holder holder)
    {
        if (found is string text)
        {
            return LengthBytes + (2L * text.Length);
        }

        if (found is not Array array)
        {
            FollowFields(found, layout, holder);
            return layout.Bytes;
        }

        Type element = array.GetType().GetElementType()!;
        if (HasReferences(element))
        {
            foreach (object? item in array)
            {
                Follow(item, element, holder);
            }
        }

        return LengthBytes + (array.LongLength * SizeOf(element));
    }

    private void FollowFields(object owner, Layout layout, Holder holder)
    {
        bool namesFields = layout.IsOwn && !owner.GetType().IsValueType;
        foreach (FieldInfo field in layout.References)
        {
            Holder next = namesFields ? new Holder($"{owner.GetType().Name}.{field.Name}", holder) : holder;
            Follow(field.GetValue(owner), field.FieldType, next);
        }
    }

    private void Follow(object? value, Type declared, Holder holder)
    {
        if (value is not null && declared.IsValueType)
        {
            FollowFields(value, LayoutOf(value.GetType()), holder);
        }
        else if (value is not null && _seen.Add(value))
        {
            _pending.Enqueue((value, holder));
        }
    }

    private bool HasReferences(Type type) =>
        !type.IsPrimitive && !type.IsPointer && !type.IsFunctionPointer && (!type.IsValueType || LayoutOf(type).References.Length > 0);

    private Layout LayoutOf(Type type)
    {
        if (_layouts.TryGetValue(type, out Layout? known))
        {
            return known;
        }

        var fields = new List<FieldInfo>();
        for (Type? level = type; level is not null; level = level.BaseType)
        {
            fields.AddRange(level.GetFields(OwnFields));
        }

        return _layouts[type] = new Layout(
            Bytes: fields.Sum(field => SizeOf(field.FieldType)),
            References: [.. fields.Where(field => HasReferences(field.FieldType))],
            IsOwn: !type.IsArray && type.Namespace?.StartsWith("LogBroker", StringComparison.Ordinal) == true,
            IsOutside: !type.IsArray && (Simulation.Contains(type.Assembly) || Array.Exists(Shared, type.IsAssignableTo)));
    }

    private sealed record Holder(string Field, Holder? Parent)
    {
        public override string ToString() => Parent is null ? "" : $"{Parent} > {Field}";
    }

    private sealed record Layout(int Bytes, FieldInfo[] References, bool IsOwn, bool IsOutside);
}
